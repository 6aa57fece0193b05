package io.claviger.spring.corpus;

import static org.springframework.transaction.annotation.Propagation.NOT_SUPPORTED;
import static org.springframework.transaction.annotation.Propagation.REQUIRES_NEW;

import io.claviger.spring.Locked;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.PersistenceContext;
import jakarta.persistence.Version;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;

/** The application of the corpus. Its services have only annotations, and each program passes in the code that they run. */
@EnableAutoConfiguration
@EnableAsync
@EnableCaching
@EnableMethodSecurity
@EnableSchedulerLock(defaultLockAtMostFor = "10m")
@Import({Shop.Transactions.class, Shop.Stock.class})
class Shop {
    @Entity(name = "product")
    public static class Product {
        @Id
        long id;

        int stock;
    }

    @Entity(name = "versioned")
    public static class Versioned {
        @Id
        long id;

        int stock;

        @Version
        long version;
    }

    @Entity(name = "customer")
    public static class Customer {
        @Id
        long id;

        int points;
        Instant seen;

        @ElementCollection
        List<Long> seats = new ArrayList<>();
    }

    @Entity(name = "entry")
    public static class Entry {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        Long id;

        long topic;
    }

    record Sale(long id, Runnable work) {}

    record Committed(long id, Runnable work) {}

    @Bean
    LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource source) {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(source);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
        factory.setManagedTypes(
                PersistenceManagedTypes.of(Stream.of(Product.class, Versioned.class, Customer.class, Entry.class)
                        .map(Class::getName)
                        .toArray(String[]::new)));
        return factory;
    }

    @Bean
    JpaTransactionManager transactionManager(EntityManagerFactory entities) {
        return new JpaTransactionManager(entities);
    }

    @Bean
    CacheManager caches() {
        return new ConcurrentMapCacheManager();
    }

    @Bean
    Rows rows() {
        return new Rows();
    }

    /** Has the transactions of a repository of Spring Data. */
    static class Rows {
        @PersistenceContext
        private EntityManager entities;

        @Transactional(readOnly = true)
        public <T> T find(Class<T> type, long id) {
            return entities.find(type, id);
        }

        public Product query(long id) {
            return entities.createQuery("from product where id = ?1", Product.class)
                    .setParameter(1, id)
                    .getSingleResult();
        }

        public Product queryForUpdate(long id) {
            return entities.createQuery("from product where id = ?1", Product.class)
                    .setParameter(1, id)
                    .setLockMode(LockModeType.PESSIMISTIC_WRITE)
                    .getSingleResult();
        }

        public boolean isCustomer(long id) {
            return entities.find(Customer.class, id) != null;
        }

        @Transactional
        public void addEntry(long topic) {
            Entry entry = new Entry();
            entry.topic = topic;
            entities.persist(entry);
        }

        public EntityManager entities() {
            return entities;
        }
    }

    static class Transactions {
        @Transactional
        public void run(Runnable work) {
            work.run();
        }

        @Transactional(readOnly = true)
        public void readOnly(Runnable work) {
            work.run();
        }

        @Transactional(isolation = Isolation.READ_COMMITTED)
        public void readCommitted(Runnable work) {
            work.run();
        }

        @Transactional(propagation = REQUIRES_NEW)
        public void apart(Runnable work) {
            work.run();
        }

        @SchedulerLock(name = "job", lockAtLeastFor = "60s")
        @Transactional
        public void job(Runnable work) {
            work.run();
        }
    }

    static class Stock {
        @Autowired
        @Lazy
        private Stock self;

        @Locked("product/{#id}")
        @Transactional
        public void locked(long id, Runnable work) {
            work.run();
        }

        @Locked("product/{#id}")
        public void facade(long id, Runnable work) {
            work.run();
        }

        @Locked("product/{#id}")
        @Transactional(propagation = REQUIRES_NEW)
        public void apart(long id, Runnable work) {
            work.run();
        }

        @Locked("product/{#id}")
        @Transactional(propagation = NOT_SUPPORTED)
        public void suspended(long id, Runnable work) {
            work.run();
        }

        @Locked(value = "product/{#id}", freshReads = false)
        @Transactional
        public void withOldData(long id, Runnable work) {
            work.run();
        }

        @Locked("product/{#id}")
        @Transactional
        public void passed(long id, Product product) {
            product.stock--;
        }

        @PreAuthorize("@rows.isCustomer(#user)")
        @Locked("product/{#id}")
        @Transactional
        public void guarded(long id, long user, Runnable work) {
            work.run();
        }

        @Locked("product/{#ids}")
        @Transactional
        public void byList(List<Long> ids, Runnable work) {
            work.run();
        }

        @Locked(value = "product/{#ids}", each = true)
        @Transactional
        public void each(List<Long> ids, Runnable work) {
            work.run();
        }

        @Locked("회원 가입:{#text}")
        @Transactional
        public void byText(String text, Runnable work) {
            work.run();
        }

        @Locked(value = "submit/{#id}", skip = true, atLeast = "60s")
        @Transactional
        public void submit(long id, Runnable work) {
            work.run();
        }

        @Async
        @Locked("product/{#id}")
        @Transactional
        public CompletableFuture<Object> async(long id, Supplier<Object> work) {
            return CompletableFuture.completedFuture(work.get());
        }

        @Locked("product/{#id}")
        @CacheEvict(value = "product", key = "#id")
        @Transactional
        public void evicting(long id, Runnable work) {
            work.run();
        }

        @Locked(value = "product/{#id}", mode = Locked.Mode.WRITE)
        @Transactional
        public void write(long id, Runnable work) {
            work.run();
        }

        @Locked(value = "product/{#id}", mode = Locked.Mode.READ)
        @Transactional(readOnly = true)
        public void read(long id, Runnable work) {
            work.run();
        }

        @EventListener
        @Locked("product/{#sale.id}")
        @Transactional
        public void on(Sale sale) {
            sale.work().run();
        }

        @TransactionalEventListener
        @Locked("product/{#sale.id}")
        @Transactional(propagation = REQUIRES_NEW)
        public void after(Committed sale) {
            sale.work().run();
        }

        public void throughProxy(long id, Runnable work) {
            self.locked(id, work);
        }

        @Locked("product/{#product}")
        @Transactional
        public void throughHelper(long product, Runnable work) {
            helper(product, work);
        }

        private void helper(long number, Runnable work) {
            locked(number, work);
        }
    }

    /** Is no bean of the application, which would not start. */
    static class Bundles {
        @Locked("product/{#id}")
        public void take(long id) {}

        @Locked("product/{#id}")
        public void bundle(long id, long part) {
            take(part);
        }
    }
}

package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.TestMySql;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.OneToOne;
import jakarta.persistence.Version;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.context.request.ServletWebRequest;

/** Tests reads under a lock that the database does not see, and statements that the application has not written. */
@Tag("full") // starts databases
class HiddenReadsE2eTest {
    @Entity(name = "invoice")
    public static class Invoice {
        @Id
        long id;

        @OneToOne(mappedBy = "invoice")
        Payment payment;
    }

    @Entity(name = "payment")
    public static class Payment {
        @Id
        @GeneratedValue
        long id;

        @OneToOne
        Invoice invoice;
    }

    @Entity(name = "coupon")
    public static class Coupon {
        @Id
        long id;

        @Version
        long version;

        int uses;
    }

    public interface Coupons {
        @Select("SELECT uses FROM coupon")
        int uses();

        @Update("UPDATE coupon SET uses = uses + 1")
        void use();
    }

    @EnableAutoConfiguration
    static class Application {
        @Bean
        LocalContainerEntityManagerFactoryBean entities(DataSource source) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(source);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
            factory.setManagedTypes(PersistenceManagedTypes.of(
                    Invoice.class.getName(), Payment.class.getName(), Coupon.class.getName()));
            return factory;
        }

        @Bean
        JpaTransactionManager transactions(EntityManagerFactory entities) {
            return new JpaTransactionManager(entities);
        }
    }

    static class Service {
        @Transactional
        public void inTransaction(Runnable work) {
            work.run();
        }

        @Transactional(isolation = Isolation.READ_COMMITTED)
        public void readingCommitted(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void apart(Runnable work) {
            work.run();
        }

        @Locked("shop")
        @Transactional
        public void locked(Runnable work) {
            work.run();
        }
    }

    private record Shop(
            Service service,
            EntityManagerFactory factory,
            EntityManager entities,
            Coupons coupons,
            JdbcTemplate database,
            LockClient client) {
        void elsewhere(String sql) {
            CompletableFuture.runAsync(() -> database.update(sql)).join();
        }

        void inRequest(Runnable work) {
            OpenEntityManagerInViewInterceptor view = new OpenEntityManagerInViewInterceptor();
            view.setEntityManagerFactory(factory);
            ServletWebRequest request = new ServletWebRequest(new MockHttpServletRequest());
            view.preHandle(request);
            try {
                work.run();
            } finally {
                view.afterCompletion(request, null);
            }
        }
    }

    private static void run(TestMySql server, String driver, Consumer<Shop> test) {
        new ApplicationContextRunner()
                .withUserConfiguration(Application.class, Service.class)
                .withPropertyValues(
                        "claviger.url=local:hidden",
                        "spring.datasource.url=" + server.jdbcUrl(driver, server.newDatabase("DO 0")))
                .run(context -> {
                    SqlSessionFactoryBean myBatis = new SqlSessionFactoryBean();
                    myBatis.setDataSource(context.getBean(DataSource.class));
                    SqlSessionTemplate sessions = new SqlSessionTemplate(myBatis.getObject());
                    sessions.getConfiguration().addMapper(Coupons.class);
                    EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
                    Shop shop = new Shop(
                            context.getBean(Service.class),
                            factory,
                            SharedEntityManagerCreator.createSharedEntityManager(factory),
                            sessions.getMapper(Coupons.class),
                            context.getBean(JdbcTemplate.class),
                            context.getBean(LockClient.class));
                    shop.elsewhere("INSERT INTO invoice (id) VALUES (1)");
                    shop.elsewhere("INSERT INTO coupon (id, version, uses) VALUES (1, 0, 0)");
                    test.accept(shop);
                });
    }

    private static void run(Consumer<Shop> test) {
        run(TestMySql.shared(), "mariadb", test);
    }

    @Test
    void S16_aRequestSeesTheRowThatNowPointsToItsEntity() {
        run(shop -> shop.inRequest(() -> {
            assertThat(shop.entities.find(Invoice.class, 1L).payment).isNull();
            shop.elsewhere("INSERT INTO payment (id, invoice_id) VALUES (7, 1)");
            shop.service.locked(() ->
                    assertThat(shop.entities.find(Invoice.class, 1L).payment).isNotNull());
        }));
    }

    @Test
    void S16_aQueryThatCanReturnAnOutdatedVersionIsRefused_butNoOtherQuery() {
        run(shop -> shop.inRequest(() -> {
            assertThat(shop.entities.find(Coupon.class, 1L).uses).isZero();
            shop.elsewhere("UPDATE coupon SET uses = 1, version = 1");
            shop.service.locked(() -> shop.entities.createQuery("FROM invoice").getResultList());
            assertThatThrownBy(() -> shop.service.locked(
                            () -> shop.entities.createQuery("FROM coupon").getResultList()))
                    .hasMessageContaining("has used an outdated state of");
        }));
    }

    @Test
    void S16_myBatisRepeatsAQueryUnderTheLock() {
        run(shop -> shop.service.readingCommitted(() -> {
            assertThat(shop.coupons.uses()).isZero();
            shop.elsewhere("UPDATE coupon SET uses = 1");
            shop.service.locked(() -> assertThat(shop.coupons.uses()).isOne());
        }));
    }

    @Test
    void S16_afterAReadOfMyBatis_aLockAroundANestedTransactionEndsWithItsRelease() {
        run(shop -> shop.service.inTransaction(() -> {
            assertThat(shop.coupons.uses()).isZero();
            try (Lease _ = shop.client.lock("nested").tryAcquire().orElseThrow()) {
                shop.service.apart(shop.coupons::use);
            }
            assertThat(shop.client.holders("nested")).isEmpty();
        }));
    }

    @Test
    void S16_aSequenceIsNoPartOfTheSnapshot() {
        run(shop -> {
            shop.service.inTransaction(() -> {
                assertThat(shop.coupons.uses()).isZero();
                shop.service.locked(() -> shop.entities.persist(new Payment()));
            });
            assertThat(shop.database.queryForObject("SELECT COUNT(*) FROM payment", Integer.class))
                    .isOne();
        });
    }

    @Test
    void S16_theQuestionsOfMySqlsDriverAreNoReads() throws Exception {
        try (TestMySql server = TestMySql.start("mysql", Map.of())) {
            run(server, "mysql", shop -> {
                Consumer<Runnable> afterARead = work -> shop.service.inTransaction(() -> {
                    shop.coupons.uses();
                    shop.service.locked(work);
                });
                afterARead.accept(shop.coupons::use);
                afterARead.accept(() -> shop.database.batchUpdate(
                        "UPDATE coupon SET uses = uses + ?", List.of(new Object[] {1}, new Object[] {1})));
                assertThat(shop.coupons.uses()).isEqualTo(3);
                assertThatThrownBy(() -> afterARead.accept(shop.coupons::uses)).hasMessageContaining("READ_COMMITTED");
            });
        }
    }
}

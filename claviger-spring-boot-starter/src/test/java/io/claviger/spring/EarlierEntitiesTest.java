package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.LockClient;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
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
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.context.request.ServletWebRequest;

/** Tests locked methods whose callers have read entities before the lock, with Hibernate. */
class EarlierEntitiesTest {
    private final HikariDataSource pool = new HikariDataSource();
    private final JdbcTemplate otherHolder = new JdbcTemplate(pool, true);
    private final ApplicationContextRunner bank = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
            .withPropertyValues("claviger.url=local:entities")
            .withBean(DataSource.class, () -> pool)
            .withUserConfiguration(Jpa.class, Accounts.class);

    @Entity(name = "account")
    public static class Account {
        @Id
        long id;

        long balance;
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Jpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entities(DataSource source) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(source);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
            return factory;
        }

        @Bean
        JpaTransactionManager transactions(EntityManagerFactory entities) {
            return new JpaTransactionManager(entities);
        }
    }

    static class Accounts {
        private final EntityManager entities;

        Accounts(EntityManagerFactory factory) {
            this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        }

        public Account find(long id) {
            return entities.find(Account.class, id);
        }

        @Transactional
        public void inTransaction(Runnable work) {
            work.run();
        }

        @Locked("account/{#id}")
        @Transactional
        public void deposit(long id) {
            find(id).balance += 100;
        }

        @Locked("account/{#id}")
        @Transactional
        public void depositAfterRefresh(long id) {
            entities.refresh(find(id), LockModeType.PESSIMISTIC_WRITE);
            find(id).balance += 100;
        }

        @Locked("account/{#id}")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void depositApart(long id) {
            find(id).balance += 100;
        }

        @Locked(value = "bonus", once = "v1", attempts = 1)
        @Transactional
        public void bonus() {
            find(2).balance += 1;
        }

        @Locked(value = "api", limit = 2)
        public String limited() {
            return "ran";
        }
    }

    @BeforeEach
    void createAccounts() {
        pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        pool.setDriverClassName("org.h2.Driver");
        otherHolder.execute(
                "CREATE TABLE account (id bigint PRIMARY KEY, balance bigint); INSERT INTO account VALUES (1, 0), (2, 0)");
    }

    /** Uses a connection of its own, also inside of a transaction. */
    private void depositElsewhere() {
        CompletableFuture.runAsync(() -> otherHolder.update("UPDATE account SET balance = balance + 100 WHERE id = 1"))
                .join();
    }

    private List<Long> balances() {
        return otherHolder.queryForList("SELECT balance FROM account ORDER BY id", Long.class);
    }

    @Test
    void aCallerKeepsItsChanges_andMayReadTheEntityIfItIsCurrent() {
        bank.run(context -> {
            Accounts accounts = context.getBean(Accounts.class);
            accounts.inTransaction(() -> {
                Account other = accounts.find(2);
                other.balance += 5;
                depositElsewhere();
                accounts.deposit(1);
                other.balance += 5;
            });
            accounts.inTransaction(() -> {
                accounts.find(1);
                accounts.deposit(1);
            });
            for (Consumer<Long> deposit :
                    List.<Consumer<Long>>of(accounts::depositAfterRefresh, accounts::depositApart)) {
                accounts.inTransaction(() -> {
                    accounts.find(1);
                    depositElsewhere();
                    deposit.accept(1L);
                });
            }
            assertThat(balances()).containsExactly(700L, 10L);
        });
    }

    @Test
    void S16_withOpenInView_theEntitiesOfARequestAreRefreshed() {
        bank.run(context -> {
            Accounts accounts = context.getBean(Accounts.class);
            OpenEntityManagerInViewInterceptor view = new OpenEntityManagerInViewInterceptor();
            view.setEntityManagerFactory(context.getBean(EntityManagerFactory.class));
            ServletWebRequest request = new ServletWebRequest(new MockHttpServletRequest());
            view.preHandle(request);
            try {
                accounts.deposit(1);
                depositElsewhere();
                accounts.deposit(1);
                Account read = accounts.find(1);
                depositElsewhere();
                accounts.bonus();
                assertThat(read.balance).isEqualTo(400);
                assertThat(accounts.limited()).isEqualTo("ran");
            } finally {
                view.afterCompletion(request, null);
            }
            accounts.bonus();
            assertThat(balances()).containsExactly(400L, 1L);
            assertThat(context.getBean(LockClient.class).holders("account/1")).isEmpty();
        });
    }
}

package spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.once.JobRuns;
import io.claviger.spring.Idempotent;
import io.claviger.spring.LockBusyException;
import io.claviger.spring.Locked;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.concurrent.Callable;
import org.hibernate.proxy.HibernateProxy;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.AliasFor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Receipts with JPA and a pool of one connection, and composed annotations whose members have Claviger's names. */
@SpringBootTest(properties = {
    "claviger.url=local:receipts",
    "spring.datasource.hikari.maximum-pool-size=1",
    "spring.datasource.hikari.connection-init-sql=" + Shop.RECEIPTS
})
@Import(ReceiptsTest.Invoices.class)
class ReceiptsTest {
    @Locked(value = "mail", once = "v1")
    @Retention(RetentionPolicy.RUNTIME)
    @interface Mail {
        String limit() default "5 pages";
    }

    static class Mails {
        @Mail
        public void send() {}
    }

    @Locked(value = "invoice/{#id}", once = "{#id}")
    @Transactional
    @Retention(RetentionPolicy.RUNTIME)
    @interface Payment {
        @AliasFor(annotation = Locked.class)
        boolean receipt() default true;
    }

    static class Invoices {
        private final EntityManager entities;

        Invoices(EntityManager entities) {
            this.entities = entities;
        }

        @Payment
        public String charge(long id, Callable<String> rest) throws Exception {
            Shop.Charge charge = new Shop.Charge();
            charge.id = id;
            entities.persist(charge);
            return rest.call();
        }

        @Idempotent("refund/{#id}")
        @Locked(value = "account", maxWait = "0s")
        @Transactional
        public void refund(long id) {}

        @Idempotent("ticket/{#key}")
        @Transactional
        public List<Shop.Ticket> tickets(String key) {
            Shop.Ticket ticket = new Shop.Ticket();
            entities.persist(ticket);
            entities.flush();
            entities.clear();
            return List.of(entities.getReference(Shop.Ticket.class, ticket.id));
        }
    }

    @Autowired
    private Invoices invoices;

    @Autowired
    private LockClient client;

    @Autowired
    private JdbcTemplate database;

    @Autowired
    private EntityManagerFactory factory;

    @Test
    void aMemberWithTheNameOfOneOfLockedIsRefused() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
                .withPropertyValues("claviger.url=local:")
                .withBean(Mails.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("@AliasFor"));
    }

    @Test
    void aProxyOfAnEntityIsNoSubclass() {
        assertThat(invoices.tickets("k")).singleElement().isInstanceOf(HibernateProxy.class);
        assertThat(invoices.tickets("k")).singleElement().isExactlyInstanceOf(Shop.Ticket.class);
    }

    @Test
    void anEntityCommitsWithItsReceipt() throws Exception {
        failAndCharge(1);
        assertCommitted(1);
    }

    /** Keeps the only connection between the transactions, as a web request with open-in-view does. */
    @Test
    void aRequestThatHasTheLastConnectionCanSettle() throws Exception {
        try (EntityManager ofRequest = factory.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofRequest));
            try {
                ofRequest.find(Shop.Charge.class, 0L);
                failAndCharge(2);
            } finally {
                TransactionSynchronizationManager.unbindResource(factory);
            }
        }
        assertCommitted(2);
    }

    /** After such an exception, Spring skips the rollback, and the request keeps the failed work on its connection. */
    @Test
    void aLookupDoesNotCommitAFailedTransactionOfTheRequest(@Autowired TransactionTemplate transaction) {
        try (EntityManager ofRequest = factory.createEntityManager()) {
            invoices.refund(4);
            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofRequest));
            try {
                assertThatThrownBy(() -> transaction.executeWithoutResult(status -> {
                    database.update("INSERT INTO charge (id) VALUES (4)");
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void beforeCommit(boolean readOnly) {
                            throw new TransactionTimedOutException("late");
                        }
                    });
                })).isInstanceOf(TransactionTimedOutException.class);
                invoices.refund(4);
            } finally {
                TransactionSynchronizationManager.unbindResource(factory);
                if (ofRequest.getTransaction().isActive()) {
                    ofRequest.getTransaction().rollback();
                }
            }
        }
        assertThat(database.queryForList("SELECT id FROM charge WHERE id = 4")).isEmpty();
    }

    @Test
    void aRequestWaitsForItsLockWithoutAConnection(@Autowired HikariDataSource pool) throws Exception {
        try (EntityManager ofRequest = factory.createEntityManager();
                LockClient other = LockClient.connect("local:receipts");
                Lease account = other.lock("account").tryAcquire().orElseThrow()) {
            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofRequest));
            try {
                assertThatThrownBy(() -> invoices.refund(1)).isInstanceOf(LockBusyException.class).hasMessageContaining(account.name());
                assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
            } finally {
                TransactionSynchronizationManager.unbindResource(factory);
            }
        }
    }

    @Test
    void aFlushThatFailsLeavesNoReceipt() throws Exception {
        database.update("INSERT INTO charge (id) VALUES (3)");
        assertThatThrownBy(() -> invoices.charge(3, () -> "a")).hasStackTraceContaining("Unique index or primary key violation");
        assertThat(database.queryForList("SELECT id FROM claviger_receipt WHERE job = 'invoice/3'")).isEmpty();
    }

    private void failAndCharge(long id) throws Exception {
        assertThatThrownBy(() -> invoices.charge(id, () -> {
            throw new IOException("no printer");
        })).isInstanceOf(IOException.class);
        assertThat(invoices.charge(id, () -> "a")).isEqualTo("a");
    }

    private void assertCommitted(long id) throws Exception {
        JobRuns.of(client).forget("invoice/" + id, Long.toString(id));
        assertThat(invoices.charge(id, () -> "b")).isEqualTo("a");
        assertThat(database.queryForList("SELECT id FROM charge WHERE id = ?", id)).hasSize(1);
    }
}

package io.claviger.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.test.TestLocks;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;

@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = "spring.sql.init.schema-locations=classpath:schema.sql,classpath:receipts.sql",
        classes = {
            Orders.class,
            CleanUp.class,
            Invoices.class,
            Payments.class,
            OrdersTest.Locks.class,
            OrdersTest.Calendar.class
        })
class OrdersTest {
    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    @EnableAutoConfiguration
    @TestConfiguration
    static class Locks {
        @Bean
        LockClient lockClient() {
            return LOCKS.client();
        }
    }

    @BeforeEach
    void resetLocks() {
        LOCKS.reset();
    }

    /** Keeps the test away from midnight. */
    @TestConfiguration
    static class Calendar {
        @Bean
        Clock clock() {
            return Clock.fixed(Instant.parse("2026-03-29T12:00:00Z"), ZoneOffset.UTC);
        }
    }

    @Autowired
    private Orders orders;

    @Autowired
    private CleanUp cleanUp;

    @Autowired
    private Invoices invoices;

    @Autowired
    private Payments payments;

    @Autowired
    private TransactionTemplate transaction;

    @Autowired
    private JdbcClient database;

    @Test
    void aLostLockRollsTheChargeBack() {
        assertThatThrownBy(() -> transaction.executeWithoutResult(status -> {
                    orders.charge(1);
                    LOCKS.lose("order/1", LossReason.SERVER_UNREACHABLE);
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(charges()).isZero();
    }

    @Test
    void anOrderIsChargedOnce() {
        orders.charge(2);
        orders.charge(2);
        assertThat(charges()).isEqualTo(1);
    }

    @Test
    void theCleanUpRunsOnceADay() {
        database.sql("INSERT INTO page VALUES (1, 'a')").update();
        cleanUp.run();
        database.sql("INSERT INTO page VALUES (2, 'a')").update();
        cleanUp.run();
        assertThat(database.sql("SELECT number FROM page").query(Integer.class).list())
                .containsExactly(2);
    }

    @Test
    void anInvoiceIsSentOnceAndKeepsItsResult() {
        Invoices.Invoice invoice = new Invoices.Invoice(7, "ann@example.com");
        assertThat(invoices.send(invoice)).isEqualTo(invoices.send(invoice));
        assertThat(database.sql("SELECT count(*) FROM mail")
                        .query(Integer.class)
                        .single())
                .isEqualTo(1);
    }

    @Test
    void aReceiptOutlastsTheRecordOfItsJob() {
        String payment = payments.charge(7);
        LOCKS.reset();
        assertThat(payments.charge(7)).isEqualTo(payment);
        assertThat(database.sql("DELETE FROM charge WHERE order_id = 7").update())
                .isEqualTo(1);
    }

    private int charges() {
        return database.sql("SELECT count(*) FROM charge").query(Integer.class).single();
    }
}

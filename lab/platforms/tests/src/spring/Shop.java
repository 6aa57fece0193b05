package spring;

import io.claviger.spring.Locked;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import java.time.Instant;
import org.hibernate.annotations.CreationTimestamp;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The application under test. */
@SpringBootConfiguration
@EnableAutoConfiguration
class Shop {
    static final String RECEIPTS = "CREATE TABLE IF NOT EXISTS claviger_receipt (id char(64) PRIMARY KEY,"
            + " job text NOT NULL, run_key text NOT NULL, result bytea,"
            + " created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)";

    /** Only the flush sets its time, and raises its version. */
    @Entity(name = "Ticket")
    public static class Ticket {
        @Id
        @GeneratedValue
        public Long id;

        @Version
        public Long version;

        @CreationTimestamp
        public Instant soldAt;

        public int seatCount;
    }

    @Entity
    @Table(name = "charge")
    static class Charge {
        @Id
        long id;
    }

    static class Orders {
        private final JdbcTemplate database;

        Orders(JdbcTemplate database) {
            this.database = database;
        }

        @Locked(value = "order/{#id}", once = "{#id}", atLeast = "10m")
        @Transactional
        public void charge(long id, Runnable work) {
            database.execute("SELECT 1");
            work.run();
        }
    }
}

package spring;

import io.claviger.spring.Locked;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The application under test. */
@SpringBootConfiguration
@EnableAutoConfiguration
class Shop {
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

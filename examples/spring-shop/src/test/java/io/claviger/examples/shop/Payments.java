package io.claviger.examples.shop;

import io.claviger.spring.Locked;
import java.util.UUID;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;

/** The example of {@code docs/exactly-once.md}. */
public class Payments {
    private final JdbcClient database;

    Payments(JdbcClient database) {
        this.database = database;
    }

    @Locked(value = "invoice/{#id}", once = "{#id}", receipt = true)
    @Transactional
    public String charge(long id) {
        database.sql("INSERT INTO charge VALUES (?, 'test')").param(id).update();
        return UUID.randomUUID().toString();
    }
}

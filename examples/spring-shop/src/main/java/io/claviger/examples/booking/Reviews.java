package io.claviger.examples.booking;

import io.claviger.spring.Idempotent;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Also serves the old clients that send no key. */
@Service
public class Reviews {
    private final JdbcClient database;

    Reviews(JdbcClient database) {
        this.database = database;
    }

    @Idempotent(value = "review/{#user}/{#key}", request = "#stars", condition = "!#key.isEmpty()")
    @Transactional
    public void add(String user, String key, int stars) {
        database.sql("INSERT INTO review VALUES (?, ?)").params(user, stars).update();
    }
}

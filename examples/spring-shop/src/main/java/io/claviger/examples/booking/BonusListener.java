package io.claviger.examples.booking;

import io.claviger.spring.Idempotent;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Awards points once for each booking, however often its message arrives. */
@Component
public class BonusListener {
    public record Booked(String id, String customer) {}

    private final JdbcClient database;

    BonusListener(JdbcClient database) {
        this.database = database;
    }

    @EventListener
    @Idempotent("bonus/{#message.id}")
    @Transactional
    public void award(Booked message) {
        database.sql("INSERT INTO bonus VALUES (?, 10)")
                .param(message.customer())
                .update();
    }
}

package io.claviger.examples.booking;

import io.claviger.spring.Locked;
import java.util.List;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Sends the message of each booking at least once. Spring's events take the place of a broker. */
@Component
public class Outbox {
    private final JdbcClient database;
    private final ApplicationEventPublisher events;

    Outbox(JdbcClient database, ApplicationEventPublisher events) {
        this.database = database;
        this.events = events;
    }

    @Scheduled(fixedDelay = 1000)
    @Locked(value = "outbox", skip = true)
    public void send() {
        List<BonusListener.Booked> messages = database.sql("SELECT id, customer FROM outbox LIMIT 100")
                .query((row, number) -> new BonusListener.Booked(row.getString("id"), row.getString("customer")))
                .list();
        for (BonusListener.Booked message : messages) {
            events.publishEvent(message);
            database.sql("DELETE FROM outbox WHERE id = ?").param(message.id()).update();
        }
    }
}

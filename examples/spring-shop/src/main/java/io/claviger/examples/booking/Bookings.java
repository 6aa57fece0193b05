package io.claviger.examples.booking;

import io.claviger.spring.Idempotent;
import java.util.UUID;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Books an item once for each key of a user. */
@Service
public class Bookings {
    public record Booking(String item) {}

    public record Confirmation(String id, String item) {}

    private final JdbcClient database;

    Bookings(JdbcClient database) {
        this.database = database;
    }

    @Idempotent(value = "booking/{#user}/{#key}", request = "#booking", maxWait = "5s")
    @Transactional
    public Confirmation book(String user, String key, Booking booking) {
        String id = UUID.randomUUID().toString();
        database.sql("INSERT INTO booking VALUES (?, ?, ?)")
                .params(id, user, booking.item())
                .update();
        database.sql("INSERT INTO outbox VALUES (?, ?)").params(id, user).update();
        return new Confirmation(id, booking.item());
    }
}

package io.claviger.examples.booking;

import java.security.Principal;
import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Lists the bookings of a user. */
@RestController
public class HistoryController {
    private final JdbcClient database;

    HistoryController(JdbcClient database) {
        this.database = database;
    }

    @GetMapping("/bookings")
    List<Bookings.Confirmation> list(Principal user) {
        return database.sql("SELECT id, item FROM booking WHERE customer = ?")
                .param(user.getName())
                .query((row, number) -> new Bookings.Confirmation(row.getString("id"), row.getString("item")))
                .list();
    }
}

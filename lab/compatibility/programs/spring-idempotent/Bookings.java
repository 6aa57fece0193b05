package bookings;

import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import io.claviger.spring.InvalidIdempotencyKeyException;
import java.io.IOException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** A key commits once, and only for its user and its request. Even a checked exception rolls back, and leaves the key unused. */
@SpringBootApplication
public class Bookings {
    static final String DATABASE = "jdbc:h2:mem:shop;INIT=CREATE TABLE IF NOT EXISTS booking (item text)\\;"
            + "CREATE TABLE IF NOT EXISTS claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,"
            + " result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)";
    static int runs;
    static boolean soldOut;

    public record Booking(String item) {}

    public record Confirmation(int run, String item) {}

    @Service
    public static class Shop {
        @Autowired
        JdbcTemplate sql;

        @Idempotent(value = "spring-booking/{#user}/{#key}", request = "#booking")
        @Transactional
        public Confirmation book(String user, String key, Booking booking) throws IOException {
            runs++;
            sql.update("INSERT INTO booking VALUES (?)", booking.item());
            if (soldOut) {
                throw new IOException("sold out");
            }
            return new Confirmation(runs, booking.item());
        }
    }

    static void book(String title, Shop shop, String user, String key, String item) {
        try {
            System.out.println(title + ": " + shop.book(user, key, new Booking(item)));
        } catch (IOException | IdempotencyKeyReusedException | InvalidIdempotencyKeyException failure) {
            System.out.println(title + ": " + failure.getClass().getSimpleName());
        }
    }

    public static void main(String[] args) {
        String url = System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m";
        try (var context = SpringApplication.run(Bookings.class, "--claviger.url=" + url, "--spring.datasource.url=" + DATABASE)) {
            Shop shop = context.getBean(Shop.class);
            book("first call", shop, "a", "1", "tea");
            book("repetition", shop, "a", "1", "tea");
            book("reused key", shop, "a", "1", "coffee");
            book("another user", shop, "b", "1", "juice");
            book("blank key", shop, "a", "", "water");
            soldOut = true;
            book("exception", shop, "a", "2", "cake");
            soldOut = false;
            book("after the exception", shop, "a", "2", "pie");
            System.out.println("runs: " + runs);
            System.out.println("rows: "
                    + context.getBean(JdbcTemplate.class).queryForList("SELECT item FROM booking ORDER BY item", String.class));
        }
    }
}

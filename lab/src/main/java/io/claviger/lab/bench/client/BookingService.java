package io.claviger.lab.bench.client;

import io.claviger.LockClient;
import io.claviger.spring.Idempotent;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The work of a request for {@link KeyedJobLoad}: one INSERT, which is made idempotent by Claviger or by hand. */
@EnableAutoConfiguration
class BookingService {
    static final String BEGIN_KEY = "INSERT INTO idempotency VALUES (?, 0)";
    static final String END_KEY = "UPDATE idempotency SET done = 1 WHERE id = ?";
    private static final String WORK = "INSERT INTO booking VALUES (?)";

    private final JdbcTemplate database;

    BookingService(DataSource pool) {
        this.database = new JdbcTemplate(pool);
    }

    static BookingService start(DataSource pool, LockClient client) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(DataSource.class, () -> pool);
        context.registerBean(LockClient.class, () -> client);

        context.register(BookingService.class);
        context.refresh();
        return context.getBean(BookingService.class);
    }

    @Idempotent(value = "booking/{#p0}", request = "#p0")
    @Transactional
    public String book(String key) {
        database.update(WORK, key);
        return key;
    }

    @Transactional
    public void bookByHand(String key) {
        database.update(BEGIN_KEY, key);
        database.update(WORK, key);
        database.update(END_KEY, key);
    }
}

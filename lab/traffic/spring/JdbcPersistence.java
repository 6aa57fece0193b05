package traffic;

import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;

/** Uses JdbcTemplate. */
record JdbcPersistence(JdbcTemplate jdbc, PlatformTransactionManager manager) implements Persistence {
    JdbcPersistence(DataSource source) {
        this(new JdbcTemplate(source), new JdbcTransactionManager(source));
    }

    @Override
    public void write(String id) {
        jdbc.update("INSERT INTO journal (id) VALUES (?)", id);
    }

    @Override
    public String home() {
        return jdbc.queryForObject(HOME_QUERY, String.class);
    }
}

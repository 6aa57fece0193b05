package orders;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.spring.Locked;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** A job with a receipt leaves its caller's transaction alone, although the data source lends that transaction's connection. */
@SpringBootApplication
public class Orders {
    @Bean
    DataSource dataSource() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:h2:mem:shop");
        JdbcTemplate sql = new JdbcTemplate(pool);
        sql.execute("CREATE TABLE journal (what text)");
        sql.execute("CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,"
                + " result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)");
        return new TransactionAwareDataSourceProxy(pool);
    }

    static void write(EntityManager entities, String what) {
        entities.createNativeQuery("INSERT INTO journal VALUES (?)").setParameter(1, what).executeUpdate();
    }

    @Service
    public static class Invoices {
        @PersistenceContext
        EntityManager entities;

        @Locked(value = "spring-invoice/{#id}", once = "{#id}", receipt = true)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void charge(long id) {
            write(entities, "payment");
        }
    }

    @Service
    public static class Checkout {
        @PersistenceContext
        EntityManager entities;

        @Autowired
        Invoices invoices;

        @Transactional
        public void order(long id) {
            write(entities, "order");
            invoices.charge(id);
            write(entities, "shipment");
        }
    }

    public static void main(String[] args) {
        try (var context = SpringApplication.run(Orders.class, "--claviger.url=local:", "--spring.main.web-application-type=none")) {
            JdbcTemplate sql = context.getBean(JdbcTemplate.class);
            for (String call : new String[] {"first call", "repetition"}) {
                context.getBean(Checkout.class).order(7);
                System.out.println(call + ": " + sql.queryForList("SELECT what FROM journal ORDER BY what", String.class));
            }
            System.out.println("receipts: " + sql.queryForObject("SELECT count(*) FROM claviger_receipt", Integer.class));
        }
    }
}

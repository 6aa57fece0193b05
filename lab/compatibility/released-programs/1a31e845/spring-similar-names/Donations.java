package donations;

import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/** A transient field that a setter fills belongs to the request, although another field has almost the name of the setter. */
@SpringBootApplication
public class Donations {
    static final String DATABASE = "jdbc:h2:mem:shop;INIT="
            + "CREATE TABLE IF NOT EXISTS claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,"
            + " result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)";

    public static class Donation {
        public boolean isamount;

        private transient long cents;

        public void setAmount(long amount) {
            cents = 100 * amount;
        }

        long cents() {
            return cents;
        }
    }

    @Bean
    JsonMapper mapper() {
        return JsonMapper.builder().build();
    }

    @Service
    public static class Bank {
        @Idempotent(value = "spring-donation/{#key}", request = "#donation")
        @Transactional
        public long accept(String key, Donation donation) {
            return donation.cents();
        }
    }

    public static void main(String[] args) {
        String url = System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m";
        try (var context = SpringApplication.run(Donations.class, "--claviger.url=" + url, "--spring.datasource.url=" + DATABASE)) {
            for (int amount : List.of(10, 10, 9999)) {
                Donation donation = context.getBean(JsonMapper.class).readValue("{\"amount\": " + amount + "}", Donation.class);
                try {
                    System.out.println(amount + ": accepted " + context.getBean(Bank.class).accept("first", donation));
                } catch (IdempotencyKeyReusedException refused) {
                    System.out.println(amount + ": refused");
                }
            }
        }
    }
}

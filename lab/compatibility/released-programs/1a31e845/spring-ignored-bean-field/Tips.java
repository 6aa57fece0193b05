package tips;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/** With the names of Jackson 2, the ignored fields of a bean belong to the request if it has a field such as eMail. */
@SpringBootApplication
public class Tips {
    static final String DATABASE = "jdbc:h2:mem:shop;INIT="
            + "CREATE TABLE IF NOT EXISTS claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,"
            + " result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)";

    public static class Tip {
        private String eMail;
        public long amount;

        @JsonIgnore
        private long cents;

        public String getEMail() {
            return eMail;
        }

        public void setEMail(String eMail) {
            this.eMail = eMail;
        }

        /** Keeps only the sign in the visible field. */
        public void setAmount(long sent) {
            amount = Long.signum(sent);
            cents = 100 * sent;
        }

        long cents() {
            return cents;
        }
    }

    @Bean
    JsonMapper mapper() {
        return JsonMapper.builder().configureForJackson2().build();
    }

    @Service
    public static class Bank {
        @Idempotent(value = "spring-tip/{#key}", request = "#tip")
        @Transactional
        public long accept(String key, Tip tip) {
            return tip.cents();
        }
    }

    public static void main(String[] args) {
        String url = System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m";
        try (var context = SpringApplication.run(Tips.class, "--claviger.url=" + url, "--spring.datasource.url=" + DATABASE)) {
            for (int amount : List.of(10, 10, 9999)) {
                Tip tip = context.getBean(JsonMapper.class).readValue("{\"amount\": " + amount + "}", Tip.class);
                try {
                    System.out.println(amount + ": accepted " + context.getBean(Bank.class).accept("first", tip));
                } catch (IdempotencyKeyReusedException refused) {
                    System.out.println(amount + ": refused");
                }
            }
        }
    }
}

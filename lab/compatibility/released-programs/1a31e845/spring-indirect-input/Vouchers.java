package vouchers;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnore;
import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/** An amount that the client sends belongs to the request, if it bypasses the properties to reach a field with {@code @JsonIgnore}. */
@SpringBootApplication
public class Vouchers {
    static final String DATABASE = "jdbc:h2:mem:shop;INIT="
            + "CREATE TABLE IF NOT EXISTS claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,"
            + " result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)";

    public interface Voucher {
        long amount();
    }

    /** Jackson creates it from a string. */
    public record Masked(String label, @JsonIgnore long amount) implements Voucher {
        public Masked(String text) {
            this("hidden", Long.parseLong(text));
        }
    }

    public static class Extensible implements Voucher {
        private String eMail;

        @JsonIgnore
        private final List<Long> parts = new ArrayList<>();

        public String getEMail() {
            return eMail;
        }

        public void setEMail(String eMail) {
            this.eMail = eMail;
        }

        @JsonAnySetter
        public void add(String name, long part) {
            parts.add(part);
        }

        @Override
        public long amount() {
            return parts.get(0);
        }
    }

    @Service
    public static class Bank {
        @Idempotent(value = "spring-voucher/{#key}", request = "#voucher")
        @Transactional
        public long accept(String key, Voucher voucher) {
            return voucher.amount();
        }
    }

    @Bean
    JsonMapper mapper() {
        return JsonMapper.builder().configureForJackson2().build();
    }

    public static void main(String[] args) {
        String url = System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m";
        try (var context = SpringApplication.run(Vouchers.class, "--claviger.url=" + url, "--spring.datasource.url=" + DATABASE)) {
            for (Class<? extends Voucher> type : List.of(Masked.class, Extensible.class)) {
                for (int amount : List.of(10, 10, 9999)) {
                    String json = type == Masked.class ? "\"" + amount + "\"" : "{\"amount\": " + amount + "}";
                    Voucher voucher = context.getBean(JsonMapper.class).readValue(json, type);
                    String key = type.getSimpleName();
                    try {
                        System.out.println(key + " " + amount + ": accepted " + context.getBean(Bank.class).accept(key, voucher));
                    } catch (IdempotencyKeyReusedException refused) {
                        System.out.println(key + " " + amount + ": refused");
                    }
                }
            }
        }
    }
}

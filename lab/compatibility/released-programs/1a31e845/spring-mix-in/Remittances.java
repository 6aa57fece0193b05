package remittances;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.util.List;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/** An amount that the client sends belongs to the request, if a mix-in lets it reach a component with {@code @JsonIgnore}. */
@SpringBootApplication
public class Remittances {
    static final String DATABASE = "jdbc:h2:mem:shop;INIT="
            + "CREATE TABLE IF NOT EXISTS claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,"
            + " result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)";

    public interface Remittance {
        long amount();
    }

    public record Created(@JsonIgnore long amount) implements Remittance {
        public static Created of(Map<String, Long> whole) {
            return new Created(whole.getOrDefault("amount", 0L));
        }
    }

    public interface WithCreator {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Created of(Map<String, Long> whole) {
            return Created.of(whole);
        }
    }

    public record Extensible(@JsonIgnore long amount, String note) implements Remittance {
        public void drop(String name, Object value) {}
    }

    public interface WithAnySetter {
        @JsonAnySetter
        void drop(String name, Object value);
    }

    @Service
    public static class Bank {
        @Idempotent(value = "spring-remittance/{#key}", request = "#remittance")
        @Transactional
        public long accept(String key, Remittance remittance) {
            return remittance.amount();
        }
    }

    @Bean
    JsonMapper mapper() {
        return JsonMapper.builder()
                .addMixIn(Created.class, WithCreator.class)
                .addMixIn(Extensible.class, WithAnySetter.class)
                .build();
    }

    public static void main(String[] args) {
        String url = System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m";
        try (var context = SpringApplication.run(Remittances.class, "--claviger.url=" + url, "--spring.datasource.url=" + DATABASE)) {
            for (Class<? extends Remittance> type : List.of(Created.class, Extensible.class)) {
                for (int amount : List.of(10, 10, 9999)) {
                    Remittance remittance = context.getBean(JsonMapper.class).readValue("{\"amount\": " + amount + "}", type);
                    String key = type.getSimpleName();
                    try {
                        System.out.println(key + " " + amount + ": accepted " + context.getBean(Bank.class).accept(key, remittance));
                    } catch (IdempotencyKeyReusedException refused) {
                        System.out.println(key + " " + amount + ": refused");
                    }
                }
            }
        }
    }
}

package pledges;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.io.Writer;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.json.JsonMapper;

/** Requests are compared as usual if the factory of the mapper gives its parsers and generators no context. */
@SpringBootApplication
public class Pledges {
    static final String DATABASE = "jdbc:h2:mem:shop;INIT="
            + "CREATE TABLE IF NOT EXISTS claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,"
            + " result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)";

    @JsonDeserialize(builder = Pledge.Builder.class)
    public record Pledge(String currency, @JsonIgnore long cents) {
        public static class Builder {
            private long amount;

            public Builder withAmount(long sent) {
                amount = sent;
                return this;
            }

            public Pledge build() {
                return new Pledge("EUR", 100 * amount);
            }
        }
    }

    static final class PlainFactory extends JsonFactory {
        private static final long serialVersionUID = 1L;

        @Override
        public JsonParser createParser(ObjectReadContext dropped, String text) {
            return super.createParser(ObjectReadContext.empty(), text);
        }

        @Override
        public JsonGenerator createGenerator(ObjectWriteContext dropped, Writer out) {
            return super.createGenerator(ObjectWriteContext.empty(), out);
        }
    }

    @Bean
    JsonMapper mapper() {
        return JsonMapper.builder(new PlainFactory()).build();
    }

    @Service
    public static class Bank {
        @Idempotent(value = "spring-pledge/{#key}", request = "#pledge")
        @Transactional
        public long accept(String key, Pledge pledge) {
            return pledge.cents();
        }
    }

    public static void main(String[] args) {
        String url = System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m";
        try (var context = SpringApplication.run(Pledges.class, "--claviger.url=" + url, "--spring.datasource.url=" + DATABASE)) {
            for (int amount : List.of(10, 10, 9999)) {
                Pledge pledge = context.getBean(JsonMapper.class).readValue("{\"amount\": " + amount + "}", Pledge.class);
                try {
                    System.out.println(amount + ": accepted " + context.getBean(Bank.class).accept("first", pledge));
                } catch (IdempotencyKeyReusedException refused) {
                    System.out.println(amount + ": refused");
                }
            }
        }
    }
}

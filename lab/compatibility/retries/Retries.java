package retries;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.claviger.spring.Idempotent;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.annotation.Transactional;

/**
 * One instance of a rolling deployment. For each argument {@code first:KEY}, {@code retry:KEY} or {@code other:KEY}, it sends
 * that request to each case, and prints the case, the argument, and the result or the exception.
 */
@EnableAutoConfiguration
public class Retries {
    public record Booking(String item, @JsonIgnore long user) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Card.class))
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public abstract static class Payment {
        public String note;
    }

    public static class Line {
        public String item;

        @Override
        public String toString() {
            return item;
        }
    }

    public static class Card extends Payment {
        public long amount;

        @Override
        public String toString() {
            return "card " + amount;
        }
    }

    @Idempotent(value = "text/{#key}", request = "#request", ignore = "user")
    @Transactional
    public String text(String key, Object request, String step) {
        return step;
    }

    @Idempotent(value = "nothing/{#key}", request = "#request", ignore = "user")
    @Transactional
    public void nothing(String key, Object request) {}

    @Idempotent(value = "optional/{#key}", request = "#request", ignore = "user")
    @Transactional
    public Optional<Payment> optional(String key, Object request) {
        Card card = new Card();
        card.amount = 4200;
        return Optional.of(card);
    }

    @Idempotent(value = "list/{#key}", request = "null")
    @Transactional
    public List<Line> list(String key, String step) {
        Line fee = new Line();
        fee.item = step;
        return List.of(fee);
    }

    private static Map<String, BiFunction<String, String, Object>> cases(Retries bean) {
        Map<String, BiFunction<String, String, Object>> cases = new LinkedHashMap<>();
        cases.put("plain", (step, key) -> bean.text("plain" + key, item(step), step));
        cases.put("constant", (step, key) -> bean.text("constant" + key, new Booking(item(step), 7), step));
        cases.put(
                "varying", (step, key) -> bean.text("varying" + key, new Booking(item(step), System.nanoTime()), step));
        cases.put("void", (step, key) -> {
            bean.nothing(key, new Booking(item(step), 7));
            return "returns";
        });
        cases.put("subtype", (step, key) -> bean.optional(key, new Booking(item(step), 7)));
        cases.put("list", (step, key) -> bean.list(key, step));
        return cases;
    }

    private static String item(String step) {
        return step.equals("other") ? "rum" : "tea";
    }

    public static void main(String[] arguments) {
        try (ConfigurableApplicationContext context = SpringApplication.run(Retries.class)) {
            for (String argument : arguments) {
                String[] parts = argument.split(":", 2);
                cases(context.getBean(Retries.class)).forEach((name, call) -> {
                    Object outcome;
                    try {
                        outcome = call.apply(parts[0], parts[1]);
                    } catch (RuntimeException failed) {
                        outcome = failed.getClass().getSimpleName();
                    }
                    System.out.println(name + " " + parts[0] + " " + parts[1] + " " + outcome);
                });
            }
        }
    }
}

package io.claviger.lab.compatibility;

import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.transaction.annotation.Transactional;

/**
 * Calls idempotent methods. The arguments are a JDBC URL, the ID that a new confirmation gets, and the user, the key and
 * the item of each call. Fixtures have the receipts of these methods, so never change their keys, requests or results.
 */
@EnableAutoConfiguration
public class IdempotentResults {
    /** A request with several kinds of values, because the hash has a rule for each. */
    public record Booking(
            String item,
            BigDecimal price,
            LocalDate date,
            Set<DayOfWeek> days,
            Map<String, List<Integer>> seats,
            Optional<String> note) {
        static Booking of(String item) {
            return new Booking(
                    item,
                    new BigDecimal("12.50"),
                    LocalDate.of(2026, 3, 30),
                    Set.of(DayOfWeek.MONDAY, DayOfWeek.FRIDAY),
                    Map.of("front", List.of(2, 1), "back", List.of()),
                    Optional.empty());
        }
    }

    /** The result that a receipt stores. */
    public record Confirmation(String id, String item) {}

    /** Leaves a receipt with a hash and a result. */
    @Idempotent(value = "booking/{#p0}/{#p1}", request = "#p2")
    @Transactional
    public Confirmation book(String user, String key, Booking booking, String id, List<String> ran) {
        ran.add("book");
        return new Confirmation(id, booking.item());
    }

    /** Leaves a receipt with neither. */
    @Idempotent(value = "bonus/{#p0}", request = "null")
    @Transactional
    public void award(String key, List<String> ran) {
        ran.add("award");
    }

    /** Prints a line for each call: its confirmation or {@code refused}, and the methods that have run. */
    public static void main(String[] args) {
        try (var context = SpringApplication.run(
                IdempotentResults.class, "--claviger.url=local:", "--spring.datasource.url=" + args[0])) {
            IdempotentResults service = context.getBean(IdempotentResults.class);
            for (int i = 2; i < args.length; i += 3) {
                List<String> ran = new ArrayList<>();
                try {
                    Confirmation result = service.book(args[i], args[i + 1], Booking.of(args[i + 2]), args[1], ran);
                    service.award(args[i + 1], ran);
                    System.out.println(result.id() + " " + result.item() + " " + ran);
                } catch (IdempotencyKeyReusedException reused) {
                    System.out.println("refused " + ran);
                }
            }
        }
    }
}

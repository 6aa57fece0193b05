package retries;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.transaction.annotation.Transactional;

/**
 * Calls idempotent methods whose requests have a hidden field. The arguments are a JDBC URL, the ID that a new confirmation
 * gets, and the clerk, the key and the item of each call. Fixtures have the receipts of these methods, so never change
 * their keys, requests or results.
 */
@EnableAutoConfiguration
public class TwoHashes {
    /** In a receipt of 0.7.0, the first hash includes the clerk, and the second one does not. */
    public record Refund(String item, @JsonIgnore String clerk) {}

    /** Leaves a receipt with a result. */
    @Idempotent(value = "refund/{#p0}", request = "#p1", ignore = "clerk")
    @Transactional
    public String refund(String key, Refund refund, String id, List<String> ran) {
        ran.add("refund");
        return id + " " + refund.item();
    }

    /** Leaves a receipt without a result. */
    @Idempotent(value = "restock/{#p0}", request = "#p1", ignore = "clerk")
    @Transactional
    public void restock(String key, Refund refund, List<String> ran) {
        ran.add("restock");
    }

    /** Prints a line for each call: its confirmation or {@code refused}, and the methods that have run. */
    public static void main(String[] args) {
        try (var context =
                SpringApplication.run(TwoHashes.class, "--claviger.url=local:", "--spring.datasource.url=" + args[0])) {
            TwoHashes service = context.getBean(TwoHashes.class);
            for (int i = 2; i < args.length; i += 3) {
                List<String> ran = new ArrayList<>();
                Refund refund = new Refund(args[i + 2], args[i]);
                try {
                    String result = service.refund(args[i + 1], refund, args[1], ran);
                    service.restock(args[i + 1], refund, ran);
                    System.out.println(result + " " + ran);
                } catch (IdempotencyKeyReusedException reused) {
                    System.out.println("refused " + ran);
                }
            }
        }
    }
}

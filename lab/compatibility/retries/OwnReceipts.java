package retries;

import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.Transactional;

/**
 * Calls idempotent methods as a user of Spring Security, so that each receipt names its user. The arguments are a JDBC URL,
 * the ID that a new confirmation gets, and the user, the key and the item of each call. Fixtures have the receipts of these
 * methods, so never change their keys, requests or results.
 */
@EnableAutoConfiguration
public class OwnReceipts {
    /** Leaves a receipt with the hash of a request, and a result. */
    @Idempotent(value = "order/{#p0}", request = "#p1")
    @Transactional
    public String order(String key, String item, String id, List<String> ran) {
        ran.add("order");
        return id + " " + item;
    }

    /** Leaves a receipt with neither. */
    @Idempotent(value = "thanks/{#p0}", request = "null")
    @Transactional
    public void thank(String key, List<String> ran) {
        ran.add("thank");
    }

    /** Prints a line for each call: its confirmation or {@code refused}, and the methods that have run. */
    public static void main(String[] args) {
        try (var context = SpringApplication.run(
                OwnReceipts.class, "--claviger.url=local:", "--spring.datasource.url=" + args[0])) {
            OwnReceipts service = context.getBean(OwnReceipts.class);
            for (int i = 2; i < args.length; i += 3) {
                List<String> ran = new ArrayList<>();
                SecurityContextHolder.getContext()
                        .setAuthentication(UsernamePasswordAuthenticationToken.authenticated(args[i], "", List.of()));
                try {
                    String result = service.order(args[i + 1], args[i + 2], args[1], ran);
                    service.thank(args[i + 1], ran);
                    System.out.println(result + " " + ran);
                } catch (IdempotencyKeyReusedException _) {
                    System.out.println("refused " + ran);
                }
            }
        }
    }
}

import io.claviger.Lease;
import io.claviger.LockClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The workers of lab/limit-trial in Java. The argument is the URL. */
public final class Workers {
    private static final Map<String, Lease> LEASES = new ConcurrentHashMap<>();

    public static void main(String[] args) throws IOException {
        try (LockClient client = LockClient.connect(args[0])) {
            System.out.println("ready");
            BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = orders.readLine(); line != null; line = orders.readLine()) {
                String[] words = line.split(" ");
                new Thread(() -> askAgain(client, words[0], Integer.parseInt(words[1]))).start();
            }
        }
    }

    private static void askAgain(LockClient client, String worker, int limit) {
        try {
            Lease held = LEASES.remove(worker);
            if (held != null) {
                held.close();
            }
            LEASES.put(worker, client.limit("api", limit).acquire());
            System.out.println(worker);
        } catch (Throwable failure) {
            System.out.println(worker + " in Java: " + failure);
        }
    }
}

package jobs;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.once.CalendarPeriod;
import java.time.Duration;
import java.util.List;

/** The attempts and results of run-once jobs, and the end of a client. */
public class Jobs {
    public static void main(String[] args) throws InterruptedException {
        String url = System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m";
        Lease forgotten;
        try (LockClient client = LockClient.connect(url)) {
            for (int call = 0; call < 4; call++) {
                try {
                    client.once("java-failing", "v1").run(attempt -> {
                        throw new ArithmeticException();
                    });
                } catch (RuntimeException failure) {
                    System.out.println("failing job: " + failure.getClass().getSimpleName());
                }
            }
            for (String call : List.of("first", "second")) {
                var result = client.oncePer("java-daily", CalendarPeriod.DAY).call(attempt -> call);
                System.out.println("daily job, " + call + " call: " + result);
            }
            forgotten = client.lock("java-forgotten").acquire();
        }
        System.out.println("a lease is valid after close(): " + forgotten.isValid());
        try (LockClient next = LockClient.connect(url)) {
            var lease = next.lock("java-forgotten").acquire(Duration.ofSeconds(60));
            System.out.println("its lock is released: " + lease.isPresent());
        }
    }
}

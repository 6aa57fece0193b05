package outage;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.once.CalendarPeriod;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** In an outage, each call waits for the connect timeout, and a holder is interrupted when its session ends. */
public class Outage {
    static final ExecutorService threads = Executors.newCachedThreadPool();

    /** Starts a call whose outcome says whether it has ended before a time. */
    static Future<String> start(int seconds, Callable<?> call) {
        long earliest = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        return threads.submit(() -> {
            try {
                return "returns " + call.call();
            } catch (ClavigerException failure) {
                String when = System.nanoTime() - earliest < 0 ? " within " : " after at least ";
                return failure.getClass().getSimpleName() + when + seconds + " s";
            }
        });
    }

    static boolean hold(String url, CompletableFuture<Duration> validity) throws InterruptedException {
        try (LockClient client = LockClient.connect(url + "?connect-timeout=60s")) {
            return client.callLocked("java-holder", lease -> {
                validity.complete(lease.validity());
                return new CountDownLatch(1).await(1, TimeUnit.HOURS);
            });
        }
    }

    public static void main(String[] args) throws Exception {
        String url = System.getenv("CLAVIGER_URL");
        var validity = new CompletableFuture<Duration>();
        var holder = start(13, () -> hold(url, validity));
        System.out.println(
                "a lock is valid for at most 15 s: " + (validity.get().toMillis() <= 15_000));
        Path outage = Files.createFile(Path.of("outage"));
        try (LockClient client = LockClient.connect(url + "?lazy=true")) {
            var job = client.oncePer("java-patient", CalendarPeriod.DAY);
            var patient = start(0, () -> job.run(attempt -> {}));
            var daily = start(4, () -> job.failingFast().run(attempt -> {}));
            System.out.println("daily job: " + daily.get());
            Callable<Lease> request = client.lock("java-plain")::acquire;
            for (var later : List.of(start(4, request), start(4, request))) {
                System.out.println("later request: " + later.get());
            }
            System.out.println("holder: " + holder.get());
            Files.delete(outage);
            System.out.println("job that outlasts outages: " + patient.get());
        } finally {
            threads.shutdownNow();
        }
    }
}

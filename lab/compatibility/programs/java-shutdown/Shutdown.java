package shutdown;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.Once;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** A shutdown hook waits for the jobs and then closes the client. A job that has finished in an outage lets the JVM exit. */
public class Shutdown {
    static void stop(ExecutorService scheduler, LockClient client) {
        try (client) {
            scheduler.shutdown();
            System.out.println("the jobs have ended: " + scheduler.awaitTermination(1, TimeUnit.HOURS));
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }

    public static void main(String[] args) throws Exception {
        LockClient client = LockClient.connect(System.getenv("CLAVIGER_URL") + "?lazy=true");
        ExecutorService scheduler = Executors.newSingleThreadExecutor();
        Once job = client.oncePer("java-shutdown", CalendarPeriod.DAY).outlastingOutages();
        CountDownLatch worked = new CountDownLatch(1);
        Future<?> unused = scheduler.submit(() -> {
            try {
                job.run(attempt -> {
                    Files.createFile(Path.of("outage"));
                    Thread.sleep(1_000);
                    System.out.println("the work is done");
                    worked.countDown();
                });
            } catch (ClavigerException unrecorded) {
                System.out.println("its success is not recorded");
            }
            return null;
        });
        worked.await();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(scheduler, client)));
        System.exit(0);
    }
}

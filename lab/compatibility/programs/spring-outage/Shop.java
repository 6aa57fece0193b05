package shop;

import io.claviger.UnavailableException;
import io.claviger.spring.Locked;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** The application starts in an outage, which its scheduled job outlasts. Calls fail fast after the connect timeout. */
@SpringBootApplication
@EnableScheduling
public class Shop {
    static final CountDownLatch reported = new CountDownLatch(1);

    @Component
    static class Orders {
        @Scheduled(fixedDelay = 3_600_000)
        @Locked(value = "shop-report", oncePer = "day")
        public void report() {
            reported.countDown();
        }

        @Locked("shop-order")
        public String charge() {
            return "charged";
        }
    }

    public static void main(String[] args) throws Exception {
        Path outage = Files.createFile(Path.of("outage"));
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try (var context = SpringApplication.run(Shop.class, "--claviger.fail-fast=true")) {
            Orders orders = context.getBean(Orders.class);
            Callable<String> request = () -> {
                try {
                    return orders.charge();
                } catch (UnavailableException failure) {
                    return "unavailable";
                }
            };
            // If each call waited for the connect timeout, these would take 125 s.
            int failed = 0;
            for (var call : threads.invokeAll(Collections.nCopies(100, request), 40, TimeUnit.SECONDS)) {
                failed += !call.isCancelled() && call.get().equals("unavailable") ? 1 : 0;
            }
            System.out.println("calls that fail fast: " + failed + " of 100");
            Thread.sleep(3000);
            Files.delete(outage);
            System.out.println("the job runs after the outage: " + reported.await(60, TimeUnit.SECONDS));
            System.out.println("call after the outage: " + request.call());

            Files.delete(Path.of("refused"));
            long began = System.nanoTime();
            Files.createFile(outage);
            while (!Files.exists(Path.of("refused"))) {
                Thread.sleep(50);
            }
            System.out.println("call in the next outage: " + request.call());
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began);
            System.out.println("it has waited for the connect timeout: " + (seconds >= 4));
            Files.delete(outage);
        } finally {
            threads.shutdown();
        }
    }
}

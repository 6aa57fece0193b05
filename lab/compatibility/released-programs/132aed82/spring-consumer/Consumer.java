package consumer;

import io.claviger.ClavigerException;
import io.claviger.spring.Locked;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Component;

/** Four listeners work off a queue. A message gets ten tries without a pause, and is then given up. */
@SpringBootApplication
public class Consumer {
    @Component
    static class Orders {
        @Locked("consumer/{#id}")
        public boolean handle(int id) {
            return true;
        }
    }

    static boolean deliver(Orders orders, int id) {
        for (int tries = 0; tries < 10; tries++) {
            try {
                return orders.handle(id);
            } catch (ClavigerException failure) {
                System.err.println(failure);
            }
        }
        return false;
    }

    public static void main(String[] args) throws Exception {
        ExecutorService listeners = Executors.newFixedThreadPool(4);
        try (var context = SpringApplication.run(Consumer.class)) {
            Orders orders = context.getBean(Orders.class);
            deliver(orders, 0);
            Path outage = Files.createFile(Path.of("outage"));
            while (!Files.exists(Path.of("refused"))) {
                Thread.sleep(50);
            }
            var deliveries = IntStream.rangeClosed(1, 100)
                    .mapToObj(id -> CompletableFuture.supplyAsync(() -> deliver(orders, id), listeners))
                    .toList();
            Thread.sleep(8000);
            Files.delete(outage);
            long handled = deliveries.stream().filter(CompletableFuture::join).count();
            System.out.println("handled despite an outage of 8 s: " + handled + " of 100");
        } finally {
            listeners.shutdown();
        }
    }
}

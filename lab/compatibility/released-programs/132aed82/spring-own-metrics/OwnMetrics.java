package ownmetrics;

import io.claviger.LockClient;
import io.claviger.micrometer.LockMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Adds the meters to the starter's client by itself. */
@SpringBootApplication
public class OwnMetrics {
    public static void main(String[] args) throws InterruptedException {
        try (var context = SpringApplication.run(OwnMetrics.class, "--claviger.url=local:")) {
            MeterRegistry meters = context.getBean(MeterRegistry.class);
            LockClient client = context.getBean(LockClient.class).withListener(new LockMetrics(meters));
            client.lock("report").acquire().close();
            long count = meters.find("claviger.lock.acquire").timers().stream()
                    .mapToLong(Timer::count)
                    .sum();
            System.out.println("counted requests: " + count);
        }
    }
}

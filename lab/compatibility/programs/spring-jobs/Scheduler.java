package scheduler;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.once.CalendarPeriod;
import io.claviger.spring.Locked;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** A job stands by without the scheduler's only thread, takes over, and keeps its lock during the shutdown. */
@SpringBootApplication
@EnableScheduling
public class Scheduler {
    static final CountDownLatch ticked = new CountDownLatch(1);
    static final CountDownLatch running = new CountDownLatch(1);
    static final CountDownLatch closing = new CountDownLatch(1);
    static final String URL = System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m";

    @Component
    static class Jobs {
        @Autowired
        LockClient client;

        @Scheduled(fixedDelay = 3_600_000)
        @Locked(value = "spring-daily", oncePer = "day")
        public void daily() throws InterruptedException {
            running.countDown();
            closing.await();
            Thread.sleep(1000);
            System.out.println("holders during the shutdown: "
                    + client.holders("spring-daily").size());
        }

        @Scheduled(initialDelay = 1000, fixedDelay = 1000)
        public void tick() {
            ticked.countDown();
        }

        @Locked(value = "spring-failing", once = "v1")
        public void fail() {
            throw new ArithmeticException();
        }

        @EventListener(ContextClosedEvent.class)
        public void onClose() {
            closing.countDown();
        }
    }

    public static void main(String[] args) throws InterruptedException {
        try (LockClient other = LockClient.connect(URL)) {
            Lease taken = other.lock("spring-daily").acquire();
            String[] settings = {
                "--claviger.url=" + URL,
                "--spring.task.scheduling.shutdown.await-termination=true",
                "--spring.task.scheduling.shutdown.await-termination-period=60s"
            };
            try (var context = SpringApplication.run(Scheduler.class, settings)) {
                for (int call = 0; call < 4; call++) {
                    try {
                        context.getBean(Jobs.class).fail();
                    } catch (RuntimeException failure) {
                        System.out.println("failing job: " + failure.getClass().getSimpleName());
                    }
                }
                System.out.println("other tasks run during the stand-by: " + ticked.await(40, TimeUnit.SECONDS));
                taken.close();
                System.out.println("the stand-by takes over: " + running.await(60, TimeUnit.SECONDS));
            }
            boolean ran = other.oncePer("spring-daily", CalendarPeriod.DAY).run(attempt -> {});
            System.out.println("another instance repeats the job: " + ran);
        }
    }
}

package payments;

import io.claviger.spring.Locked;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/** An aspect drops the messages that were handled before. It is right only under the lock. */
@SpringBootApplication
public class Payments {
    static final AtomicInteger charges = new AtomicInteger();

    @Aspect
    @Component
    @Order(1)
    static class Deduplication {
        final Set<Object> done = ConcurrentHashMap.newKeySet();

        @Around("execution(* payments..Orders.pay(..))")
        void around(ProceedingJoinPoint call) throws Throwable {
            if (!done.contains(call.getArgs()[0])) {
                call.proceed();
                done.add(call.getArgs()[0]);
            }
        }
    }

    @Component
    static class Orders {
        @Locked("order/{#id}")
        public void pay(int id) throws InterruptedException {
            Thread.sleep(700);
            charges.incrementAndGet();
        }
    }

    public static void main(String[] args) throws InterruptedException {
        try (var context = SpringApplication.run(Payments.class, "--claviger.url=local:")) {
            Callable<Boolean> delivery = () -> {
                context.getBean(Orders.class).pay(7);
                return true;
            };
            ExecutorService threads = Executors.newCachedThreadPool();
            threads.invokeAll(Collections.nCopies(4, delivery));
            threads.shutdown();
            System.out.println("charges after four deliveries at once: " + charges);
        }
    }
}

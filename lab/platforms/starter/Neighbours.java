import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.spring.LockBusyException;
import io.claviger.spring.Locked;
import io.micrometer.core.instrument.MeterRegistry;
import jakarta.validation.constraints.Positive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.Order;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.security.access.prepost.PostAuthorize;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.validation.annotation.Validated;

/** Checks the starter beside Spring's other features: the order of the advice, the scheduler, and Actuator's meters. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableAsync
@EnableCaching
@EnableMethodSecurity
@EnableRetry
@EnableScheduling
@Import({Neighbours.Billing.class, Neighbours.Jobs.class, Neighbours.Early.class, Neighbours.Late.class})
public class Neighbours {
    private static final Path REFERENCE = Path.of("docs/spring.md");
    private static final String NAMING_RETRY = "names `LockBusyException`";
    private static final String OTHER_RETRY = "other retries";

    /** The words by which the table of the reference calls a class on the stack. */
    private static final Map<String, String> WORDS = Map.of(
            "AsyncExecutionInterceptor", "`@Async`",
            "Neighbours$Early", "`@Order` below",
            "AuthorizationManagerBeforeMethodInterceptor", "`@PreAuthorize`",
            "AuthorizationManagerAfterMethodInterceptor", "`@PostAuthorize`",
            "MethodValidationInterceptor", "`@Validated`",
            "LockedInterceptor", "`@Locked`",
            "Neighbours$Late", "other aspects",
            "CacheInterceptor", "`@Cacheable`",
            "TransactionInterceptor", "`@Transactional`");

    private static final Semaphore POLLS = new Semaphore(0);
    private static final CompletableFuture<String> TAKE_OVER = new CompletableFuture<>();

    @Validated
    public static class Billing {
        @Async
        @PreAuthorize("isAuthenticated()")
        @PostAuthorize("isAuthenticated()")
        @Retryable(retryFor = LockBusyException.class)
        @Locked("billing")
        @CachePut("billing")
        @Transactional
        public CompletableFuture<List<String>> billNaming(@Positive int cents) {
            return CompletableFuture.completedFuture(callers(NAMING_RETRY));
        }

        @Async
        @PreAuthorize("isAuthenticated()")
        @PostAuthorize("isAuthenticated()")
        @Retryable
        @Locked("billing")
        @CachePut("billing")
        @Transactional
        public CompletableFuture<List<String>> billOther(@Positive int cents) {
            return CompletableFuture.completedFuture(callers(OTHER_RETRY));
        }
    }

    @Aspect
    @Order(1)
    public static class Early {
        @Around("execution(* Neighbours.Billing.*(..))")
        public Object around(ProceedingJoinPoint call) throws Throwable {
            return call.proceed();
        }
    }

    @Aspect
    public static class Late {
        @Around("execution(* Neighbours.Billing.*(..))")
        public Object around(ProceedingJoinPoint call) throws Throwable {
            return call.proceed();
        }
    }

    public static class Jobs {
        @Scheduled(fixedDelay = 10)
        @Locked(value = "freed", once = "${job.key}")
        public void takeOver() {
            TAKE_OVER.complete(Thread.currentThread().getName());
        }

        @Scheduled(fixedDelay = 10)
        @Locked(value = "taken", once = "${job.key}")
        public void standBy() {}

        @Scheduled(fixedDelay = 10)
        public void poll() {
            POLLS.release();
        }
    }

    @Bean
    CacheManager caches() {
        return new ConcurrentMapCacheManager();
    }

    /** Hangs if a stand-by keeps the scheduler's thread, or delays the shutdown. */
    static void check(String url, LockClient other) throws IOException, InterruptedException {
        SecurityContextHolder.setStrategyName(SecurityContextHolder.MODE_GLOBAL);
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("user", "", "ROLE_USER"));
        Lease freed = other.lock("freed").acquire();
        Lease taken = other.lock("taken").acquire();
        try (ConfigurableApplicationContext context = SpringApplication.run(
                Neighbours.class,
                "--claviger.url=" + url,
                // The server still has the runs of earlier starts.
                "--job.key=" + UUID.randomUUID(),
                "--spring.lifecycle.timeout-per-shutdown-phase=1h",
                "--spring.main.banner-mode=off",
                "--spring.main.web-application-type=none",
                "--logging.level.root=warn")) {
            Billing billing = context.getBean(Billing.class);
            checkOrder(billing.billNaming(1).join());
            checkOrder(billing.billOther(1).join());
            POLLS.acquire(10);
            freed.close();
            Application.check(TAKE_OVER.join().startsWith("scheduling-"), "a stand-by takes over in the scheduler");
            MeterRegistry meters = context.getBean(MeterRegistry.class);
            Application.check(meters.find("claviger.lock.held").timer() != null, "Actuator has the client's meters");
        }
        taken.close();
    }

    /** Returns the words for the advice around the calling method, the outermost first. */
    private static List<String> callers(String retry) {
        List<String> words = new ArrayList<>();
        StackWalker.getInstance().forEach(frame -> {
            String name = frame.getClassName().replaceAll(".*\\.", "");
            String word = name.equals("RetryOperationsInterceptor") ? retry : WORDS.get(name);
            if (word != null && (words.isEmpty() || !words.get(0).equals(word))) {
                words.add(0, word);
            }
        });
        return words;
    }

    private static void checkOrder(List<String> stack) throws IOException {
        for (String check : List.of("`@PreAuthorize`", "`@Validated`")) {
            Application.check(stack.lastIndexOf(check) > stack.indexOf("`@Locked`"), check + " also runs under the lock: " + stack);
        }
        List<String> seen = stack.stream().distinct().toList();
        List<String> rows = Files.readAllLines(REFERENCE).stream()
                .dropWhile(line -> !line.equals("### The order of annotations"))
                .dropWhile(line -> !line.startsWith("| 1 "))
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line.split("\\|", -1)[2])
                .toList();
        Application.check(seen.size() == WORDS.size() + 1, "each advice runs: " + seen);
        int row = 0;
        for (String word : seen) {
            while (row < rows.size() && !rows.get(row).contains(word)) {
                row++;
            }
            Application.check(row < rows.size(), REFERENCE + " has " + word + " at its place in " + seen);
        }
    }
}

import io.claviger.CurrentLeases;
import io.claviger.LockClient;
import io.claviger.spring.ClavigerLeaderInitiator;
import io.claviger.spring.Locked;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Uses each feature of the starter once, with the server at the given address. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableAsync
@EnableSchedulerLock(defaultLockAtMostFor = "1h")
@Import(Application.Jobs.class)
public class Application {
    /** Neighbours needs Spring Security for methods. Spring Boot 3 would also apply it to the web server. */
    private static final String WEB_SECURITY = String.join(
            ",",
            "org.springframework.boot.autoconfigure.security.servlet.SecurityAutoConfiguration",
            "org.springframework.boot.autoconfigure.security.servlet.SecurityFilterAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.security.servlet.ManagementWebSecurityAutoConfiguration");

    private static final CompletableFuture<Void> LEADS = new CompletableFuture<>();
    private static final CompletableFuture<Void> SHUTS_DOWN = new CompletableFuture<>();

    public static class Jobs {
        @Locked("{@environment.getProperty('region')}/{#ids}")
        @Transactional
        public String charge(long... ids) {
            return CurrentLeases.get().get(0).name();
        }

        @Locked(value = "once", once = "v1")
        @Transactional
        public String once(String result) {
            return result;
        }

        @Locked("future")
        public CompletableFuture<Boolean> future(CompletableFuture<Boolean> work) {
            return work;
        }

        @Locked("mono")
        public Mono<Boolean> mono(BooleanSupplier work) {
            return Mono.fromSupplier(work::getAsBoolean);
        }

        @SchedulerLock(name = "shedlock")
        public Boolean scheduled(BooleanSupplier work) {
            return work.getAsBoolean();
        }

        @Async("taskExecutor")
        @Locked("last")
        public CompletableFuture<Boolean> last(BooleanSupplier work) {
            SHUTS_DOWN.join();
            return CompletableFuture.completedFuture(work.getAsBoolean());
        }
    }

    @Bean
    ThreadPoolTaskExecutor taskExecutor() {
        ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor() {
            @Override
            public void shutdown() {
                SHUTS_DOWN.complete(null);
                super.shutdown();
            }
        };
        executor.setWaitForTasksToCompleteOnShutdown(true);
        executor.setAwaitTerminationSeconds(60);
        return executor;
    }

    @Bean
    static ClavigerLeaderInitiator leader(LockClient client) {
        return new ClavigerLeaderInitiator(client, "leader");
    }

    @EventListener
    void leads(OnGrantedEvent event) {
        LEADS.complete(null);
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        try (LockClient other = LockClient.connect(args[0])) {
            CompletableFuture<Boolean> last;
            try (ConfigurableApplicationContext context = SpringApplication.run(
                    Application.class,
                    "--claviger.url=" + args[0],
                    "--claviger.password=",
                    "--claviger.fence=",
                    "--region=eu",
                    "--server.address=127.0.0.1",
                    "--server.port=0",
                    "--spring.autoconfigure.exclude=" + WEB_SECURITY,
                    "--management.endpoints.web.exposure.include=claviger",
                    "--spring.main.banner-mode=off",
                    "--logging.level.root=warn")) {
                use(context, other);
                last = context.getBean(Jobs.class).last(() -> isHeld(other, "last"));
            }
            check(last.join(), "a job keeps its lock at shutdown");
            Neighbours.check(args[0], other);
        }
        System.out.println("the starter works with Spring Boot " + SpringBootVersion.getVersion());
    }

    private static void use(ConfigurableApplicationContext context, LockClient other) throws IOException {
        Jobs jobs = context.getBean(Jobs.class);
        context.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
            check(jobs.charge(7, 8).equals("eu/[7, 8]"), "a name follows its arguments");
            check(isHeld(other, "eu/[7, 8]"), "a lock lasts until the commit");
        });
        check(!isHeld(other, "eu/[7, 8]"), "a lock is released after the commit");
        check(jobs.once("first").equals(jobs.once("second")), "a job succeeds once");
        CompletableFuture<Boolean> work = new CompletableFuture<>();
        CompletableFuture<Boolean> result = jobs.future(work);
        work.complete(isHeld(other, "future"));
        check(result.join(), "a future is locked");
        check(jobs.mono(() -> isHeld(other, "mono")).block(), "a Mono is locked");
        check(jobs.scheduled(() -> isHeld(other, "shedlock")), "a job of ShedLock is locked");
        LEADS.join();
        String port = context.getEnvironment().getProperty("local.server.port");
        check(port != null, "there is a web server");
        try (InputStream page = URI.create("http://127.0.0.1:" + port + "/actuator/claviger")
                .toURL()
                .openStream()) {
            check(page.read() == '{', "the endpoint answers");
        }
        boolean boot4 = !SpringBootVersion.getVersion().startsWith("3.");
        check(context.containsBean("clavigerLockRegistry") == boot4, "only Spring Boot 4 has the lock registry");
        check(context.containsBean("clavigerHealthIndicator") == boot4, "only Spring Boot 4 has the health indicator");
    }

    private static boolean isHeld(LockClient client, String name) {
        return !client.holders(name).isEmpty();
    }

    static void check(boolean holds, String promise) {
        if (!holds) {
            throw new AssertionError("not true: " + promise);
        }
    }
}

package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import io.claviger.test.VirtualTime;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.annotation.Order;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PostAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;

/** Tests aspects in front of a lock that proceed several times in one call. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class EarlyAspectTest {
    private final LocalLockSpace space = new LocalLockSpace(new VirtualTime(), 0, 0);
    private final LockClient other = connect();
    private final AnnotationConfigApplicationContext context =
            LockedBeans.start(connect(), Jobs.class, Beans.class, SecondTry.class);
    private final Tenants tenants = context.getBean(Tenants.class);
    private final ManualScheduler scheduler = context.getBean(ManualScheduler.class);

    @EnableScheduling
    @EnableMethodSecurity
    @EnableAspectJAutoProxy
    static class Beans {
        @Bean
        Clock clock() {
            return Clock.fixed(Instant.parse("2026-01-01T03:00:00Z"), ZoneOffset.UTC);
        }

        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler();
        }

        @Bean
        Tenants tenants() {
            return new Tenants();
        }
    }

    @Aspect
    @Order(0)
    static class Tenants {
        final List<String> served = new CopyOnWriteArrayList<>();
        private volatile String current = "";

        public String current() {
            return current;
        }

        @Around("execution(void forTenant*())")
        void each(ProceedingJoinPoint call) throws Throwable {
            for (String tenant : List.of("acme", "bolt")) {
                current = tenant;
                call.proceed();
            }
        }
    }

    @Aspect
    @Order(Locked.ORDER - 1)
    static class SecondTry {
        volatile Runnable between = () -> {};

        @Around("execution(String owner())")
        Object twice(ProceedingJoinPoint call) throws Throwable {
            call.proceed();
            between.run();
            return call.proceed();
        }
    }

    static class Jobs {
        private final Tenants tenants;

        Jobs(Tenants tenants) {
            this.tenants = tenants;
        }

        @Scheduled(fixedDelay = 1_000)
        @Locked(value = "{@tenants.current()}/report", oncePer = "day")
        public void forTenantInName() {
            tenants.served.add(tenants.current());
        }

        @Scheduled(fixedDelay = 1_000)
        @Locked(value = "bill", once = "{@tenants.current()}")
        public void forTenantInKey() {
            tenants.served.add(tenants.current());
        }

        @PostAuthorize("returnObject == authentication.name")
        @Locked(value = "owner", skip = true)
        public String owner() {
            return "alice";
        }
    }

    private LockClient connect() {
        return LockClient.over(new LocalBackend(space, Runnable::run, () -> {}));
    }

    @AfterEach
    void close() {
        SecurityContextHolder.clearContext();
        other.close();
        context.close();
    }

    private void assertEachServedOnce(String method, String takenLock) throws InterruptedException {
        Lease taken = other.lock(takenLock).acquire();
        scheduler.run(method);
        taken.close();
        // The end of one take-over schedules the next.
        scheduler.drain();
        scheduler.drain();
        assertThat(tenants.served).containsExactly("acme", "bolt");
        assertThat(scheduler.errors).isEmpty();
    }

    @Test
    void O16_aTakeOverRunsForTheTenantInItsName() throws InterruptedException {
        assertEachServedOnce("forTenantInName", "bolt/report");
    }

    @Test
    void O16_aTakeOverRunsForTheTenantInItsKey() throws InterruptedException {
        assertEachServedOnce("forTenantInKey", "bill");
    }

    @Test
    void S20_aResultIsAuthorizedAlthoughAnEarlierTryWasSkipped() throws InterruptedException {
        context.getBean(SecondTry.class).between = other.lock("owner").acquire()::close;
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("bob", "", "USER"));
        assertThatThrownBy(context.getBean(Jobs.class)::owner).isInstanceOf(AccessDeniedException.class);
    }
}

package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.LockClient;
import io.claviger.once.JobRuns;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.Test;
import org.springframework.core.annotation.AliasFor;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests annotations of an application that contain {@link Locked}. */
class ComposedAnnotationTest {
    private final LockClient client = LockClient.connect("local:composed");

    @Locked("order/{#id}")
    @Retention(RetentionPolicy.RUNTIME)
    @interface OrderLock {
        @AliasFor(annotation = Locked.class)
        String once() default Locked.UNSET;
    }

    @Scheduled(cron = "0 0 3 * * *")
    @Locked(value = "", oncePer = "schedule")
    @Retention(RetentionPolicy.RUNTIME)
    @interface Nightly {
        @AliasFor(annotation = Locked.class)
        String value();
    }

    static class Orders {
        @OrderLock
        public String charge(long id) {
            return CurrentLeases.get().get(0).name();
        }

        @OrderLock(once = "{#id}")
        public String send(long id, String result) {
            return result;
        }

        @Nightly("clean-up")
        public void cleanUp() {}
    }

    static class Twice {
        @OrderLock
        @Locked("stock")
        public void charge(long id) {}
    }

    @OrderLock
    static class OnClass {}

    @Test
    void aComposedAnnotationLocks_withItsAliasesAndItsSchedule() {
        try (var context = LockedBeans.start(client, Orders.class)) {
            Orders orders = context.getBean(Orders.class);
            assertThat(orders.charge(7)).isEqualTo("order/7");
            assertThat(orders.send(7, "first")).isEqualTo(orders.send(7, "second"));
            orders.cleanUp();
            assertThat(JobRuns.of(client).last("clean-up", 9)).hasSize(1);
        }
    }

    @Locked(value = "api", limit = 3, skip = true)
    @Retention(RetentionPolicy.RUNTIME)
    @interface Throttled {
        @AliasFor(annotation = Locked.class, attribute = "limit")
        int value() default 2;
    }

    @Throttled
    @Retention(RetentionPolicy.RUNTIME)
    @interface Serial {
        @AliasFor(annotation = Throttled.class, attribute = "value")
        int calls() default 1;
    }

    static class Api {
        @Throttled
        public String two() {
            return "ran";
        }

        @Serial
        public String one() {
            return "ran";
        }

        @Locked(value = "api", limit = 20, skip = true)
        public String twenty() {
            return "ran";
        }
    }

    @Test
    void S21_aLimitComesFromTheAnnotationOrItsLastAlias() throws Exception {
        try (var context = LockedBeans.start(client, Api.class)) {
            Api api = context.getBean(Api.class);
            assertThat(api.one()).isEqualTo("ran");
            client.limit("api", 2).acquire();
            assertThat(api.two()).isEqualTo("ran");
            assertThat(api.one()).isNull();
            client.limit("api", 10).acquire();
            assertThat(api.two()).isNull();
            assertThat(api.twenty()).isEqualTo("ran");
        }
    }

    @Locked("order")
    @Retention(RetentionPolicy.RUNTIME)
    @interface ByConvention {
        String maxWait() default "5s";
    }

    static class Ambiguous {
        @ByConvention
        public void charge() {}
    }

    @Test
    void aMemberWithTheNameOfOneOfLockedNeedsAnAlias() {
        assertThatThrownBy(() -> LockedBeans.start(client, Ambiguous.class))
                .hasStackTraceContaining("@ByConvention, whose member 'maxWait'")
                .hasStackTraceContaining("@AliasFor(annotation = Locked.class)");
    }

    @Test
    void aLockThatWouldBeIgnoredIsRefused() {
        assertThatThrownBy(() -> LockedBeans.start(client, Twice.class))
                .hasStackTraceContaining("Twice.charge has more than one @Locked");
        assertThatThrownBy(() -> LockedBeans.start(client, OnClass.class))
                .hasStackTraceContaining("OnClass has an annotation that contains @Locked");
    }
}

package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.LockedMethod;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

/** Mistakes in a one-time method stop the application, with a message that names the method. */
class RefusedJobsTest {
    @Retention(RetentionPolicy.RUNTIME)
    @interface Says {
        String value();
    }

    interface Mistakes {
        @Says("the key in 'once' is empty")
        @Locked(value = "a", once = "")
        void emptyKey();

        @Says("the key in 'once' is empty")
        @Locked(value = "a", once = "${version: }")
        void emptyProperty();

        @Says("all calls would share one key")
        @Locked(value = "a", once = "#id")
        void noBraces(int id);

        @Says("there is no parameter #di")
        @Locked(value = "a", once = "{#di}")
        void unknownParameter(int id);

        @Says("Write oncePer = \"day\"")
        @Locked(value = "a", once = "daily")
        void periodAsKey();

        @Says("Write oncePer = \"schedule\"")
        @Locked(value = "a", once = "0 0 3 * * *")
        void scheduleAsKey();

        @Says("'keep' needs 'once'")
        @Locked(value = "a", oncePer = "day", keep = "90d")
        void keptPeriod();

        @Says("unit")
        @Locked(value = "a", once = "v1", keep = "90")
        void keptWithoutUnit();

        @Says("from 1ms")
        @Locked(value = "a", once = "v1", keep = "0")
        void keptForNoTime();

        @Says("exclude each other")
        @Locked(value = "a", once = "v1", oncePer = "day")
        void keyAndPeriod();

        @Says("'daily' is not a period")
        @Locked(value = "a", oncePer = "daily")
        void unknownPeriod();

        @Says("'' is not a period")
        @Locked(value = "a", oncePer = "${period:}")
        void emptyPeriod();

        @Says("needs @Scheduled(cron")
        @Locked(value = "a", oncePer = "schedule")
        void noSchedule();

        @Says("needs @Scheduled(cron")
        @Locked(value = "a", oncePer = "schedule")
        @Scheduled(fixedRate = 1000)
        void fixedRate();

        @Says("'cron' of @Scheduled is wrong")
        @Locked(value = "a", oncePer = "schedule")
        @Scheduled(cron = "0 3 * * *")
        void fiveFields();

        @Says("never fires")
        @Locked(value = "a", oncePer = "schedule")
        @Scheduled(cron = "0 0 0 30 2 *")
        void impossibleDay();

        @Says("'zone' of @Scheduled")
        @Locked(value = "a", oncePer = "schedule")
        @Scheduled(cron = "@daily", zone = "Berlin")
        void unknownZone();

        @Says("'atMost'")
        @Locked(value = "a", atMost = "0s")
        void noTime();

        @Says("needs one time zone")
        @Locked(value = "a", oncePer = "day")
        @Scheduled(cron = "@daily", zone = "Asia/Tokyo")
        @Scheduled(cron = "@daily", zone = "Europe/Berlin")
        void twoZones();

        @Says("needs an exclusive lock")
        @Locked(value = "a", once = "v1", capacity = 2)
        void semaphore();

        @Says("needs an exclusive lock")
        @Locked(value = "a", oncePer = "day", mode = Locked.Mode.READ)
        void reader();

        @Says("must be at least 1")
        @Locked(value = "a", once = "v1", attempts = 0)
        void noAttempt();

        @Says("'attempts' needs 'once' or 'oncePer'")
        @Locked(value = "a", attempts = 5)
        void attemptsAlone();

        @Says("has a receipt, but is no run-once job")
        @Locked(value = "a", receipt = true)
        void receiptAlone();

        @Says("has a receipt, but is asynchronous")
        @Locked(value = "a", once = "v1", receipt = true)
        CompletableFuture<String> receiptOfAFuture();

        @Says("has a receipt, but is asynchronous")
        @Locked(value = "a", once = "v1", receipt = true)
        Mono<String> receiptOfAMono();

        @Says("has a receipt, but is asynchronous")
        @Locked(value = "a", once = "v1", receipt = true)
        @Async
        CompletableFuture<Void> receiptInAnotherThread();

        @Says("can have no 'limit'")
        @Locked(value = "a", once = "v1", limit = 2)
        void limitedJob();

        @Says("'limit' excludes")
        @Locked(value = "a", limit = 2, capacity = 2)
        void limitAndCapacity();

        @Says("'limit' excludes")
        @Locked(value = "a", limit = 2, permits = 2)
        void limitAndPermits();

        @Says("'limit' excludes")
        @Locked(value = "a", limit = 2, mode = Locked.Mode.READ)
        void limitAndMode();

        @Says("from 1 to 46340")
        @Locked(value = "a", limit = 46_341)
        void largeLimit();

        @Says("has no int to return")
        @Locked(value = "a", once = "v1")
        int number();

        @Says("has no Object to return")
        @Locked(value = "a", once = "v1")
        Object anything();

        @Says("has no Long to return")
        @Locked(value = "a", once = "v1")
        CompletableFuture<Long> futureNumber();

        @Says("would outlast the record")
        @Locked(value = "a", once = "v1")
        Mono<Mono<String>> containedWork();
    }

    static Stream<Method> mistakes() {
        return Arrays.stream(Mistakes.class.getDeclaredMethods());
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void theMistakeIsNamed(Method method) {
        assertThatThrownBy(() -> new LockedMethod(
                        method,
                        method.getAnnotation(Locked.class),
                        new MockEnvironment()::resolveRequiredPlaceholders,
                        new StaticListableBeanFactory()))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining("Mistakes." + method.getName())
                .hasMessageContaining(method.getAnnotation(Says.class).value());
    }
}

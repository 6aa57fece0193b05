package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.test.TestLocks;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.http.ResponseEntity;
import reactor.core.publisher.Flux;

/** Mistakes with {@link Locked} stop the application, with a message that names the method. */
class RefusedMethodsTest {
    private static final String UNSEEN =
            "would not be locked: Spring cannot intercept a private, final or static method," + " or a final class.";

    record Order(int id) {}

    @SuppressWarnings("unused") // the test finds the methods by reflection
    static class Mistakes {
        @Locked("a")
        private void isPrivate() {}

        @Locked("a")
        public final void isFinal() {}

        @Locked("a")
        public static void isStatic() {}

        @Locked("order/{id}")
        public void hasNoHash(int id) {}

        @Locked("order/{#ordr}")
        public void hasATypingError(int order, int amount) {}

        @Locked("order/{#order.idd}")
        public void hasAnUnknownProperty(Order order) {}

        @Locked("order/{#order")
        public void hasNoEnd(int order) {}

        @Locked("${region}/a")
        public void hasAnUnknownPlaceholder() {}

        @Locked(value = "a", atLeast = "ten minutes")
        public void hasNoDuration() {}

        @Locked(value = "a", lease = "1ms")
        public void hasAShortLease() {}

        @Locked(value = "a", permits = 2)
        public void hasTooManyPermits() {}

        @Locked(value = "a", mode = Locked.Mode.READ, capacity = 2)
        public void hasReadersAndPermits() {}

        @Locked(value = "a", skip = true)
        public int cannotBeSkipped() {
            return 1;
        }

        @Locked("a")
        public Future<String> returnsAFuture() {
            throw new UnsupportedOperationException();
        }

        @Locked("a")
        public Publisher<String> returnsAPublisher() {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void eachMistakeIsNamed() {
        Map<String, String> messages = new TreeMap<>();
        Arrays.stream(Mistakes.class.getDeclaredMethods())
                .filter(method -> method.isAnnotationPresent(Locked.class))
                .forEach(method -> assertThatThrownBy(() -> new LockedMethod(
                                method,
                                method.getAnnotation(Locked.class),
                                RefusedMethodsTest::placeholders,
                                new StaticListableBeanFactory()))
                        .isInstanceOfSatisfying(
                                InvalidSettingException.class,
                                mistake -> messages.put(
                                        method.getName(),
                                        String.valueOf(mistake.getMessage())
                                                .replace(
                                                        "@Locked on RefusedMethodsTest.Mistakes." + method.getName(),
                                                        "")
                                                .strip())));
        assertThat(messages).hasSize(15);
        assertThat(messages.get("isPrivate")).contains(UNSEEN);
        assertThat(messages.get("isFinal")).contains(UNSEEN);
        assertThat(messages.get("isStatic")).contains(UNSEEN);
        assertThat(messages.get("hasNoHash")).contains("a parameter begins with #, as in {#id}");
        assertThat(messages.get("hasATypingError")).contains("no parameter #ordr, only [#order, #amount]");
        assertThat(messages.get("hasAnUnknownProperty"))
                .contains("{#order.idd}: RefusedMethodsTest.Order has no property 'idd'");
        assertThat(messages.get("hasNoEnd")).contains("No ending suffix '}' for expression");
        assertThat(messages.get("hasAnUnknownPlaceholder")).contains("resolve placeholder 'region'");
        assertThat(messages.get("hasNoDuration")).contains("'ten minutes' is not a duration");
        assertThat(messages.get("hasAShortLease")).contains("a lease lasts from PT0.01S");
        assertThat(messages.get("hasTooManyPermits")).contains("'permits' is 2, but must be from 1");
        assertThat(messages.get("hasReadersAndPermits")).contains("readers and writers has no 'capacity'");
        assertThat(messages.get("cannotBeSkipped")).contains("has nothing to return");
        assertThat(messages.get("returnsAFuture")).contains("returns a Future");
        assertThat(messages.get("returnsAPublisher")).contains("returns a Publisher");
    }

    private static String placeholders(String text) {
        if (text.contains("$")) {
            throw new IllegalArgumentException("Could not resolve placeholder 'region'");
        }
        return text;
    }

    @Test
    void aMistakeStopsTheApplication() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
                .withPropertyValues("claviger.url=local:")
                .withBean(Mistakes.class)
                .run(context ->
                        assertThat(context.getStartupFailure()).hasRootCauseInstanceOf(InvalidSettingException.class));
    }

    static class OwnFuture extends CompletableFuture<String> {}

    static class Results {
        @Locked("a")
        public Iterator<String> iterator() {
            return List.<String>of().iterator();
        }

        @Locked("a")
        public Callable<String> callable() {
            return () -> "late";
        }

        @Locked("a")
        public ResponseEntity<Flux<String>> wrapped() {
            return ResponseEntity.ok(Flux.empty());
        }

        @Locked("a")
        public OwnFuture ownFuture() {
            return new OwnFuture();
        }

        @Locked(value = "a", maxWait = "0")
        public ResponseEntity<List<String>> finished() {
            return ResponseEntity.ok(List.of());
        }
    }

    @Test
    void resultsThatOutlastTheLockAreRefused() {
        assertThat(LockedBeans.mistakes(
                        catchThrowable(() -> LockedBeans.start(new TestLocks().client(), Results.class))))
                .map(line -> line.replaceFirst(".*Results\\.(\\w+) returns.*", "$1"))
                .containsExactlyInAnyOrder("iterator", "callable", "wrapped", "ownFuture");
    }
}

package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.CurrentLeases;
import io.claviger.LockClient;
import io.claviger.test.TestLocks;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Lazy;

/** Tests the refusal of annotated methods that their own class calls through {@code this}. */
class SelfCallsTest {
    private final LockClient client = new TestLocks().client();

    abstract static class Importer<T> {
        public void importAll(List<T> rows) {
            for (T row : rows) {
                store(row);
            }
        }

        public abstract void store(T row);
    }

    static class Wrong extends Importer<String> {
        @Override
        @Locked("row/{#row}")
        public void store(String row) {}

        @Locked("payment/{#id}")
        public void pay(long id) {}

        @Locked(value = "mail", once = "{#id}")
        public void send(long id) {}

        public void direct() {
            pay(1);
        }

        public void inLambda(List<Long> ids) {
            ids.forEach(id -> pay(id + 1));
        }

        public void byReference(List<Long> ids) {
            ids.forEach(this::pay);
        }

        @Locked("other")
        public void underAnotherLock() {
            pay(1);
        }

        @Locked("payment/{#id}")
        public void withAnotherId(long id, long other) {
            pay(other);
        }

        @Locked("mail")
        public void aroundAJob() {
            send(1);
        }
    }

    static class Unrelated {
        @Locked(value = "a", atLeast = "600")
        public void withoutUnit() {}

        @Locked("b")
        public Stream<String> lazy() {
            return Stream.of();
        }
    }

    @Test
    void oneStartNamesEachCall_andTheMistakesOfOtherBeans() {
        assertThat(LockedBeans.mistakes(catchThrowable(() -> LockedBeans.start(client, Wrong.class, Unrelated.class))))
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line)
                                .contains("Wrong.store", "'importAll' calls it through 'this'", "another bean"),
                        line -> assertThat(line).contains("Wrong.pay", "'direct'"),
                        line -> assertThat(line).contains("Wrong.pay", "'inLambda'"),
                        line -> assertThat(line).contains("Wrong.pay", "'byReference'"),
                        line -> assertThat(line).contains("Wrong.pay", "'underAnotherLock'"),
                        line -> assertThat(line).contains("Wrong.pay", "'withAnotherId'"),
                        line -> assertThat(line).contains("Wrong.send", "'aroundAJob'"),
                        line -> assertThat(line).contains("withoutUnit", "Write 600ms or 600s"),
                        line -> assertThat(line).contains("lazy returns a Stream", "such as a List"));
    }

    @EnableSchedulerLock(defaultLockAtMostFor = "1h")
    static class Reports {
        @SchedulerLock(name = "report")
        public void send() {}

        @SchedulerLock(name = "report")
        public void underTheSameLock() {
            send();
        }

        public void atTheStart() {
            send();
        }
    }

    @Test
    void aJobOfShedLockIsCheckedOnlyWithOurProvider() {
        assertThat(LockedBeans.mistakes(catchThrowable(() -> LockedBeans.start(client, Reports.class))))
                .singleElement()
                .asString()
                .contains("@SchedulerLock on SelfCallsTest.Reports.send", "'atTheStart'");
        LockedBeans.start(client, Reports.class, OtherProvider.class).close();
    }

    static class OtherProvider implements LockProvider {
        @Override
        public Optional<SimpleLock> lock(LockConfiguration wanted) {
            return Optional.empty();
        }
    }

    static class Base {
        @Locked("stock")
        public boolean isLocked(int depth) {
            return depth == 0 ? !CurrentLeases.get().isEmpty() : isLocked(depth - 1);
        }
    }

    static class Right extends Base {
        private final Right self;
        private final ObjectProvider<Right> provider;

        Right(@Lazy Right self, ObjectProvider<Right> provider) {
            this.self = self;
            this.provider = provider;
        }

        @Override
        @Locked("stock")
        public boolean isLocked(int depth) {
            return super.isLocked(depth);
        }

        public boolean throughField() {
            return self.isLocked(1);
        }

        public boolean throughProvider() {
            return Stream.of(1).allMatch(depth -> provider.getObject().isLocked(depth));
        }

        public boolean throughReference() {
            return Stream.of(1).allMatch(self::isLocked);
        }

        @Locked("stock")
        public boolean underTheSameLock() {
            return isLocked(1) && Stream.of(1).allMatch(depth -> isLocked(depth + 1));
        }
    }

    @Test
    void theOwnProxyRecursionAndTheSameLockAreAccepted() {
        try (var context = LockedBeans.start(client, Right.class)) {
            Right bean = context.getBean(Right.class);
            assertThat(List.of(
                            bean.throughField(),
                            bean.throughProvider(),
                            bean.throughReference(),
                            bean.underTheSameLock()))
                    .containsOnly(true);
        }
    }
}

package io.claviger.test;

import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.LockView;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Locks in memory for the tests of an application, as a JUnit extension. A test can take locks away from the
 * application and advance the clock. A test fails if it ends without releasing all locks.
 *
 * <p>Example:
 *
 * <pre>{@code
 * @RegisterExtension
 * final TestLocks locks = new TestLocks();
 *
 * @Test
 * void theWorkStopsWhenItsLockIsLost() {
 *     Storage storage = (data, token) -> locks.lose("invoices", LossReason.SERVER_UNREACHABLE);
 *     assertThatThrownBy(() -> work(storage).inSteps(locks.client(), List.of("invoice 1", "invoice 2")))
 *             .isInstanceOf(LeaseLostException.class);
 * }
 * }</pre>
 */
public final class TestLocks implements BeforeEachCallback, AfterEachCallback {
    private static final ExtensionCopyRegistry<TestLocks> COPIES = new ExtensionCopyRegistry<>();
    private static final AtomicBoolean WARNED = new AtomicBoolean();

    private final String origin = ExtensionCopyRegistry.callerOf(TestLocks.class);
    private final AdvanceableTimeSource time = new AdvanceableTimeSource();
    private final LocalLockSpace space = new LocalLockSpace(time, 0, 0);
    private volatile LocalBackend backend;
    private volatile LockClient client;
    private volatile boolean used;

    /** Creates an empty set of locks. */
    public TestLocks() {
        open();
        COPIES.add(this, origin);
    }

    /** Opens a client, also after the code under test has closed the previous one. */
    private void open() {
        backend = new LocalBackend(space, this::callBack, this::open);
        client = LockClient.over(backend);
    }

    /**
     * Returns the client for the code under test. The test can use it too, to take a lock before the code does. If the
     * client was closed, the result is a new one.
     */
    public LockClient client() {
        used = true;
        return client;
    }

    /**
     * Takes a lock away from its holder. When this method returns, the listeners have run, the threads of
     * {@link LockClient#runLocked} have been interrupted, and the lock is free.
     *
     * @throws IllegalStateException if the lock is not held
     */
    public synchronized void lose(String name, LossReason reason) {
        if (!backend.lose(name, reason)) {
            throw new IllegalStateException(
                    "the lock '" + name + "' is not held, so it cannot be lost; held are " + heldNames());
        }
    }

    /**
     * Advances the clock of the locks. Leases that are not renewed in this time expire, and timeouts of waiting
     * requests pass. When this method returns, the listeners have run. The clock also advances by itself.
     */
    public synchronized void advance(Duration by) {
        time.advance(by);
    }

    /**
     * Empties the locks: ends all leases, minimum hold times and hand-offs, and deletes all records, including those of run-once jobs and
     * pools. Call it before each test if several tests share these locks. The client stays open, requests that wait are granted, and neither the
     * clock nor the tokens go back.
     */
    public synchronized void reset() {
        backend.clearSpace();
    }

    /**
     * Checks that no lock is held, as the extension does after each test. A lock that is left is released, so that the next test can run.
     *
     * @throws AssertionError if a lock is held
     */
    public void assertReleased() {
        List<String> left = heldNames();
        left.forEach(name -> backend.lose(name, LossReason.RELEASED));
        if (!left.isEmpty()) {
            throw new AssertionError("the test has not released the locks " + left
                    + "; close each lease, for example with try (Lease lease = lock.acquire())");
        }
    }

    /** Records that JUnit knows this object. */
    @Override
    public void beforeEach(ExtensionContext context) {
        COPIES.remove(this);
    }

    /**
     * Fails the test if it has left a lock behind. The check runs after all other extensions, because the end of a test's transaction
     * releases locks too.
     *
     * @param context null for a call without JUnit, which checks at once
     */
    @Override
    public void afterEach(@Nullable ExtensionContext context) {
        if (context == null) {
            assertReleased();
            return;
        }
        context.getStore(ExtensionContext.Namespace.create(this)).put(LeakedLockCheck.class, new LeakedLockCheck(() -> {
            assertReleased();
            if (!used) {
                COPIES.of(origin).forEach(TestLocks::assertReleased);
                warnOfOtherClassLoader(context.getRequiredTestClass());
            }
        }));
    }

    /** Before 3.22, Quarkus runs a test on copies of all classes, which this class cannot reach. */
    private static void warnOfOtherClassLoader(Class<?> test) {
        boolean quarkus = Stream.of(test.getAnnotations())
                .anyMatch(each -> each.annotationType().getName().equals("io.quarkus.test.junit.QuarkusTest"));
        if (quarkus
                && !test.getClassLoader().getClass().getName().endsWith(".QuarkusClassLoader")
                && !WARNED.getAndSet(true)) {
            System.getLogger(TestLocks.class.getName())
                    .log(
                            System.Logger.Level.WARNING,
                            "this version of Quarkus hides the test's locks from JUnit's extensions, so a lock that is left fails no test."
                                    + " Remove @RegisterExtension from TestLocks, and call its assertReleased() in an @AfterEach method");
        }
    }

    /** JUnit closes the values of a test's store last. Before 5.13, it knows only the deprecated interface. */
    @SuppressWarnings("deprecation")
    private record LeakedLockCheck(Runnable check) implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        @Override
        public void close() {
            check.run();
        }
    }

    @Override
    public String toString() {
        return "TestLocks, held are " + heldNames();
    }

    /** Runs the callbacks of {@link #lose} and {@link #advance} at once, so that the test need not wait for them. */
    private void callBack(Runnable callback) {
        if (Thread.holdsLock(this)) {
            callback.run();
        } else {
            UserCallbacks.defaultExecutor().execute(callback);
        }
    }

    /** Returns the names that have a holder. A lock that is only kept for its minimum hold time has none. */
    private List<String> heldNames() {
        return space.query(machine -> machine.locks("", "", Integer.MAX_VALUE, 0)).stream()
                .filter(lock -> lock.holders().stream().anyMatch(holder -> !holder.kept() && !holder.parked()))
                .map(LockView::name)
                .toList();
    }
}

package io.claviger.test;

import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.engine.LockView;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalSpace;
import io.claviger.spi.Callbacks;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.AfterEachCallback;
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
public final class TestLocks implements AfterEachCallback {
    private final AdvancingTime time = new AdvancingTime();
    private final LocalSpace space = new LocalSpace(time, 0, 0);
    private volatile LocalBackend backend;
    private volatile LockClient client;

    /** Creates an empty set of locks. */
    public TestLocks() {
        open();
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

    /** Fails the test if it has left a lock behind. The lock is then released, so that the next test can run. */
    @Override
    public void afterEach(ExtensionContext context) {
        List<String> left = heldNames();
        left.forEach(name -> backend.lose(name, LossReason.RELEASED));
        if (!left.isEmpty()) {
            throw new AssertionError("the test has not released the locks " + left
                    + "; close each lease, for example with try (Lease lease = lock.acquire())");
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
            Callbacks.defaultExecutor().execute(callback);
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

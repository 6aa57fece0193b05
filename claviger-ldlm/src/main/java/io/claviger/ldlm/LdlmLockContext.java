package io.claviger.ldlm;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A lock for a try-with-resources statement. The end of the statement unlocks the lock if it was locked. */
public final class LdlmLockContext extends LdlmLock implements AutoCloseable {
    private final boolean wasLocked;
    private final AtomicBoolean closed = new AtomicBoolean();

    LdlmLockContext(String name, @Nullable HeldLdlmLock held) {
        super(name, held);
        this.wasLocked = held != null;
    }

    /**
     * Unlocks the lock. Does nothing if the lock was never locked or is already unlocked, or if its client is closed.
     * Closing twice is harmless.
     *
     * <p><b>Blocks</b> as {@link #unlock()} does. If the body of the statement has thrown an exception, Java adds the
     * exception of this method to it as a suppressed one.
     *
     * @throws LockLostException if the lock was lost before; check the work that the body did
     * @throws LdlmException for the same reasons as {@link LdlmClient#unlock}
     */
    @Override
    public void close() {
        if (wasLocked && closed.compareAndSet(false, true) && !isSettled()) {
            unlock();
        }
    }
}

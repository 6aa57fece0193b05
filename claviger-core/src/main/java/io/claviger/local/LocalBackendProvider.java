package io.claviger.local;

import io.claviger.backend.UserCallbacks;
import io.claviger.engine.LockMachine;
import io.claviger.spi.LockBackend;
import io.claviger.spi.LockBackendProvider;
import io.claviger.spi.SystemTimeSource;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Opens {@code local:} and {@code local:NAME}. Clients with the same name share one space. The space is dropped when
 * its last client closes, unless a lock is still taken in it.
 */
public final class LocalBackendProvider implements LockBackendProvider {
    private static final Map<String, SharedSpace> SPACES = new HashMap<>();

    /**
     * The highest number that a dropped space has reached. New spaces continue from it, so tokens and versions never
     * decrease (S3, K1).
     */
    private static long highestNumber;

    /** Called by {@link io.claviger.LockClient#connect} and {@link java.util.ServiceLoader}. */
    public LocalBackendProvider() {}

    @Override
    public String scheme() {
        return "local";
    }

    @Override
    public LockBackend open(String rest) {
        return open(rest, false);
    }

    /**
     * Opens the client of a whole application. If it is the last one to close, the space is dropped in any case, as if the application's JVM
     * had ended.
     */
    public static LockBackend openForApplication(String name) {
        return open(name, true);
    }

    private static LockBackend open(String rest, boolean endsSpace) {
        synchronized (SPACES) {
            SharedSpace shared = SPACES.computeIfAbsent(rest, name -> new SharedSpace(newSpace()));
            shared.clients++;
            return new LocalBackend(
                    shared.space, UserCallbacks.defaultExecutor(), () -> closed(rest, shared, endsSpace));
        }
    }

    private static void closed(String name, SharedSpace shared, boolean endsSpace) {
        synchronized (SPACES) {
            // Without clients, only a hand-off or a minimum hold time can keep a lock taken.
            if (--shared.clients == 0 && (endsSpace || shared.space.query(LockMachine::claimCount) == 0)) {
                SPACES.remove(name);
                long last = shared.space.query(machine -> Math.max(machine.lastToken(), machine.lastIndex()));
                highestNumber = Math.max(highestNumber, last);
            }
        }
    }

    private static LocalLockSpace newSpace() {
        long wallMicros = TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis());
        return new LocalLockSpace(
                SystemTimeSource.INSTANCE, Math.max(wallMicros, highestNumber), new SecureRandom().nextLong());
    }

    private static final class SharedSpace {
        final LocalLockSpace space;
        int clients;

        SharedSpace(LocalLockSpace space) {
            this.space = space;
        }
    }
}

package io.claviger.dynamodb;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.LynkHandOffCodec;
import java.time.Duration;
import java.util.Optional;

/**
 * The interface of lynk in Java, so that its programs can be translated line by line. It uses the layout
 * {@link DynamoLayout#LYNK}. Region, credentials and endpoint come from the environment, as in lynk. Example:
 *
 * <pre>{@code
 * try (Lynk.Session session = Lynk.getSession("my-lock-table")) {
 *     Lynk.Lock lock = session.createLock("nightly");
 *     lock.acquire();
 *     job.run();
 *     lock.release();
 * }
 * }</pre>
 *
 * <p>Improvements over lynk:
 *
 * <ul>
 *   <li>A waiting {@code acquire} notices a release within a fraction of a second, and does not give up before its
 *       limit.
 *   <li>After a failed refresh, the client retries. Deserialized locks are refreshed too.
 *   <li>{@code serialize} ends the lock at the sender, so the sender can no longer release or refresh it.
 * </ul>
 *
 * <p>{@link Session#client()} returns a {@link LockClient} with more features, such as fencing tokens and loss
 * listeners.
 */
public final class Lynk {
    /** The default lease: 20 s. A lock is held for that long after its last refresh. */
    public static final Duration DEFAULT_LEASE = DynamoConfig.DEFAULT_LEASE;

    /** The default limit of waiting in {@code acquire}: 5 min. */
    public static final Duration DEFAULT_MAX_WAIT = Duration.ofMinutes(5);

    private Lynk() {}

    /**
     * Opens a session on a table, as {@code lynk.get_session(table)} does.
     *
     * <p><b>Blocks</b> until the table was found and checked.
     *
     * @throws RejectedException as {@link DynamoConfig#connect()}
     * @throws io.claviger.UnavailableException as {@link DynamoConfig#connect()}
     */
    public static Session getSession(String table) {
        return open(DynamoConfig.builder(table));
    }

    /** Opens a session as {@link #getSession(String)} does, with a label for {@code hostIdentifier}. People read it in the items. */
    public static Session getSession(String table, String hostIdentifier) {
        return open(DynamoConfig.builder(table).label(hostIdentifier));
    }

    /** Opens a session. This is the name of {@link #getSession(String)} in lynk 0.1.0. */
    public static Session getLockFactory(String table) {
        return getSession(table);
    }

    /** Opens a session. This is the name of {@link #getSession(String, String)} in lynk 0.1.0. */
    public static Session getLockFactory(String table, String hostIdentifier) {
        return getSession(table, hostIdentifier);
    }

    private static Session open(DynamoConfig.Builder builder) {
        return new Session(
                builder.layout(DynamoLayout.LYNK).withoutTokens().build().connect());
    }

    /**
     * Returns a session that uses the given client, and closes it at the end. The client must use the layout lynk. This
     * replaces {@code backend_bridge_factory}, for example to set an endpoint. Example:
     *
     * <pre>{@code
     * Lynk.Session session = Lynk.over(LockClient.connect("dynamodb:locks?layout=lynk&region=eu-west-1"));
     * }</pre>
     */
    public static Session over(LockClient client) {
        return new Session(client);
    }

    /** Creates locks. Thread-safe. Closing a session releases its locks. */
    public static final class Session implements AutoCloseable {
        private final LockClient client;

        private Session(LockClient client) {
            this.client = client;
        }

        /** Returns a lock that is refreshed automatically while it is held. */
        public Lock createLock(String lockName) {
            return new Lock(client, lockName, LockOptions.Renewal.AUTOMATIC);
        }

        /**
         * Returns a lock without automatic refresh: it expires unless the caller calls {@link Lock#refresh()}. In lynk:
         * {@code auto_refresh=False}.
         */
        public Lock createLockWithoutRefresh(String lockName) {
            return new Lock(client, lockName, LockOptions.Renewal.MANUAL);
        }

        /**
         * Takes over a lock that was serialized by this class or by lynk. The lock is refreshed automatically. It has
         * the lease of the session's client, which is {@link #DEFAULT_LEASE} by default.
         *
         * <p><b>Blocks</b> until the table has responded.
         *
         * @throws CannotDeserializeException if the text is not a serialized lock; the message gives the reason
         * @throws LockLostException if another process took the lock over already, or it expired and another client
         *     holds it
         */
        public Lock deserializeLock(String text) {
            return adopt(text, LockOptions.DEFAULT);
        }

        /** Takes over a lock as {@link #deserializeLock} does, but without automatic refresh. In lynk: {@code auto_refresh=False}. */
        public Lock deserializeLockWithoutRefresh(String text) {
            return adopt(
                    text,
                    new LockOptions(
                            Optional.empty(),
                            LockOptions.Renewal.MANUAL,
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty()));
        }

        /** Adopts a lock with the receiver's choice of refresh; the sender's choice in the text is replaced. */
        private Lock adopt(String text, LockOptions options) {
            Lease lease;
            try {
                LockItemLayout.ParsedHandOff handOff = LynkHandOffCodec.read(text);
                lease = client.adopt(LynkHandOffCodec.write(handOff.name(), handOff.ticket(), options));
            } catch (IllegalArgumentException malformed) {
                throw new CannotDeserializeException(String.valueOf(malformed.getMessage()));
            } catch (RejectedException rejected) {
                throw new LockLostException(String.valueOf(rejected.getMessage()));
            }
            Lock lock = new Lock(client, lease.name(), options.renewal());
            lock.hold(lease, DEFAULT_LEASE);
            return lock;
        }

        /** Returns the client that this session uses. */
        public LockClient client() {
            return client;
        }

        @Override
        public void close() {
            client.close();
        }
    }

    /** A lock that at most one caller holds at a time. Thread-safe. Closing it releases it if it is held, like lynk's {@code with}. */
    public static final class Lock implements AutoCloseable {
        private final LockClient client;
        private final String name;
        private final LockOptions.Renewal renewal;

        /** This object's monitor guards this field and the next one. */
        private Optional<Lease> held = Optional.empty();

        private Duration leaseLength = DEFAULT_LEASE;

        private Lock(LockClient client, String name, LockOptions.Renewal renewal) {
            this.client = client;
            this.name = name;
            this.renewal = renewal;
        }

        /** Acquires the lock with {@link #DEFAULT_LEASE} and {@link #DEFAULT_MAX_WAIT}; see {@link #acquire(Duration, Duration)}. */
        public void acquire() throws InterruptedException {
            acquire(DEFAULT_LEASE, DEFAULT_MAX_WAIT);
        }

        /** Acquires the lock with {@link #DEFAULT_MAX_WAIT}; see {@link #acquire(Duration, Duration)}. */
        public void acquire(Duration leaseDuration) throws InterruptedException {
            acquire(leaseDuration, DEFAULT_MAX_WAIT);
        }

        /**
         * Acquires the lock.
         *
         * <p><b>Blocks</b> until the lock is granted, or until {@code maxWait} has passed. Zero tries once.
         *
         * @throws LockNotGrantedException if the lock was not free in time, or this object holds it already
         * @throws InterruptedException if the thread is interrupted: the lock is not held
         */
        public void acquire(Duration leaseDuration, Duration maxWait) throws InterruptedException {
            LockOptions options = new LockOptions(
                    Optional.of(leaseDuration), renewal, Optional.empty(), Optional.empty(), Optional.empty());
            Optional<Lease> lease = client.lock(name, options).acquire(maxWait);
            hold(
                    lease.orElseThrow(() -> new LockNotGrantedException(
                            "'" + name + "' was held by somebody else for " + maxWait.toSeconds() + " s")),
                    leaseDuration);
        }

        private synchronized void hold(Lease lease, Duration length) {
            held = Optional.of(lease);
            leaseLength = length;
        }

        /**
         * Restarts the lease.
         *
         * @throws NoSuchLockException if this object never acquired the lock, or released it
         * @throws LockLostException if another client may hold the lock by now
         */
        public void refresh() {
            Lease lease = lease();
            try {
                lease.renew();
            } catch (LeaseLostException lost) {
                throw new LockLostException(String.valueOf(lost.getMessage()));
            }
        }

        /**
         * Releases the lock.
         *
         * @throws NoSuchLockException if this object never acquired the lock, or released it
         * @throws LockLostException if another client may have held the lock in the meantime
         */
        public void release() {
            Lease lease = lease();
            synchronized (this) {
                held = Optional.empty();
            }
            try {
                lease.release();
            } catch (LeaseLostException lost) {
                throw new LockLostException(String.valueOf(lost.getMessage()));
            }
        }

        /**
         * Hands the lock off, and returns a text for {@link Session#deserializeLock}, in Java or in lynk. This object
         * no longer holds the lock.
         *
         * @return a text that can be used once, within the length of the lease
         * @throws NoSuchLockException if this object never acquired the lock, or released it
         * @throws LockLostException if another client may hold the lock by now
         */
        public String serialize() {
            Lease lease = lease();
            Duration length;
            synchronized (this) {
                held = Optional.empty();
                length = leaseLength;
            }
            try {
                return lease.handOff(length);
            } catch (LeaseLostException lost) {
                throw new LockLostException(String.valueOf(lost.getMessage()));
            }
        }

        /** Releases the lock if it is held. It never throws for a lost lock. */
        @Override
        public void close() {
            Optional<Lease> current;
            synchronized (this) {
                current = held;
                held = Optional.empty();
            }
            current.ifPresent(Lease::close);
        }

        /**
         * Returns the lease of this lock, for features that lynk lacks: loss listeners, its validity, and its token if
         * the session's client has tokens.
         *
         * @throws NoSuchLockException if this object never acquired the lock, or released it
         */
        public synchronized Lease lease() {
            return held.orElseThrow(
                    () -> new NoSuchLockException("'" + name + "' was not acquired by this object, or released by it"));
        }
    }

    /** Thrown if the lock was not granted within the limit: {@code LockNotGrantedError}. */
    public static final class LockNotGrantedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LockNotGrantedException(String message) {
            super(message);
        }
    }

    /**
     * Thrown if another client has the lock: {@code LockAlreadyInUseError}. lynk's manual names this error for taking
     * over a stolen lock, but its code raises the error of {@link LockLostException}. Here that is a subclass, so a
     * handler for either one works.
     */
    public static class LockAlreadyInUseException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LockAlreadyInUseException(String message) {
            super(message);
        }
    }

    /** Thrown if the lock expired or was taken over, so that another client may have held it: {@code LockLostError}. */
    public static final class LockLostException extends LockAlreadyInUseException {
        private static final long serialVersionUID = 1L;

        LockLostException(String message) {
            super(message);
        }
    }

    /** Thrown if this object does not hold the lock: {@code NoSuchLockError}. */
    public static final class NoSuchLockException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NoSuchLockException(String message) {
            super(message);
        }
    }

    /** Thrown if a text is not a serialized lock: {@code CannotDeserializeError}. */
    public static final class CannotDeserializeException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        CannotDeserializeException(String message) {
            super(message);
        }
    }
}

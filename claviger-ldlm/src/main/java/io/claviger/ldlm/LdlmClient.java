package io.claviger.ldlm;

import static io.claviger.ldlm.LdlmCallDispatcher.LOG;

import io.claviger.ServerAddress;
import io.claviger.backend.GrantFuture;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.EngineLimits;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A client of LDLM. It speaks the gRPC protocol {@code ldlm.LDLM} with Claviger and with original LDLM servers of every
 * version. Use it for LDLM servers and for programs that used LDLM's own clients. New programs for Claviger get more
 * features from {@link io.claviger.LockClient}. Example:
 *
 * <pre>{@code
 * try (LdlmClient client = LdlmClient.connect("localhost:3144")) {
 *     try (LdlmLockContext lock = client.lockContext("my-task")) {
 *         lock.onLost(reason -> worker.cancel());
 *         worker.perform("my-task");
 *     }
 * }
 * }</pre>
 *
 * <p>Thread-safe. Each client has a connection of its own. The first call opens it, and it stays open while the client
 * is idle. When the connection ends, the server unlocks the client's locks. The client has daemon threads only, so it
 * does not keep the process running.
 *
 * <p><b>A lock is lost</b> when the server reports that it is not held any more, when its timeout passes without a
 * successful renewal, or when its connection ends (but see {@link LdlmClientBuilder#locksOutliveConnection}). Then its
 * listeners are notified, {@link LdlmLock#isLocked} is false, and a warning is logged. When the connection breaks, the
 * server may grant the lock to another client before this client notices. Only a fencing token protects against that.
 * A lock is also lost when a Claviger server is silent for 30 s, or for 13 s if the lock has no timeout, because another
 * server may have taken over.
 *
 * <p><b>Failures.</b> If the server refuses a request, the call fails with an {@link LdlmException} that has the
 * server's error code. Such a call is not retried. While the server is unavailable, a call is retried up to
 * {@link LdlmClientBuilder#retries} times. If the server is still unavailable, or does not respond in time, the call
 * fails with {@link LdlmUnavailableException}, which indicates whether the request may have taken effect. If the server
 * does not accept this client, the call fails at once with {@link LdlmRefusedException}. Blocking methods also wait
 * during retries. After {@link #close} all calls throw {@link IllegalStateException}.
 */
public final class LdlmClient implements AutoCloseable {
    private final LdlmClientSettings settings;
    private final LdlmLockOperations locks;

    LdlmClient(LdlmClientSettings settings, LdlmLockOperations locks) {
        this.settings = settings;
        this.locks = locks;
    }

    /**
     * Returns a client with all defaults, in plain text. It connects with its first call, so this method succeeds even
     * if the server is down.
     *
     * @param address {@code host}, {@code host:port} or {@code [IPv6 address]:port}; the default port is 3144
     * @throws IllegalArgumentException if the address has none of these forms
     */
    public static LdlmClient connect(String address) {
        return builder(address).connect();
    }

    /** Returns a builder of a client with all defaults. The address has the same form as in {@link #connect}. */
    public static LdlmClientBuilder builder(String address) {
        return new LdlmClientBuilder(address);
    }

    /**
     * Locks as {@link #lock(String, LdlmOptions)} does with {@link LdlmOptions#DEFAULT}. The returned lock is always
     * locked.
     */
    public LdlmLock lock(String name) throws InterruptedException {
        return lock(name, LdlmOptions.DEFAULT);
    }

    /**
     * Locks, and waits until the lock is granted or the wait timeout passes.
     *
     * <p><b>Blocks</b> until the request is granted or has timed out. <b>Order.</b> Claviger grants in the order of
     * arrival, original servers almost in that order.
     *
     * <p><b>Effect.</b> If the response is lost, the request is retried, although the first attempt may have got the lock.
     * This client requests a Claviger server to unlock that lock, unless the client is closed first. Any server unlocks
     * it when the connection of the first attempt ends, except with {@code no_clear_on_disconnect} or in a restart with
     * a state file. Use a lock timeout with these options. The wait timeout restarts with each retry. If a request with
     * a lock timeout had to wait, the lock is renewed once before it is returned. So the client knows for how long the
     * lock is held.
     *
     * <p><b>Cancelling.</b> An interrupt withdraws the request, and unlocks the lock if it was granted meanwhile. If
     * the grant and the withdrawal cross on the wire, an original server may keep the lock until the connection ends.
     *
     * @return a lock that is locked, or a lock that is not locked if the wait timeout has passed
     * @throws LockSizeMismatchException if the name is in use with another size; the request had no effect
     * @throws LdlmException if the server refuses for another reason, or does not respond: see the class
     * @throws IllegalArgumentException if the name is not well-formed Unicode; the request had no effect
     */
    public LdlmLock lock(String name, LdlmOptions options) throws InterruptedException {
        return FutureAwaiter.awaitLock(locks.lock(checked(name), options, LdlmLock::new));
    }

    /** Locks as {@link #lock(String)} does, without blocking. */
    public CompletableFuture<LdlmLock> lockAsync(String name) {
        return lockAsync(name, LdlmOptions.DEFAULT);
    }

    /**
     * Locks as {@link #lock(String, LdlmOptions)} does, without blocking. The future fails with the exceptions of
     * {@code lock}.
     *
     * <p><b>Cancelling.</b> Cancelling the future withdraws the request, as an interrupt does.
     */
    public CompletableFuture<LdlmLock> lockAsync(String name, LdlmOptions options) {
        return toCallerFuture(locks.lock(checked(name), options, LdlmLock::new));
    }

    /** Tries as {@link #tryLock(String, LdlmOptions)} does with {@link LdlmOptions#DEFAULT}. */
    public LdlmLock tryLock(String name) throws InterruptedException {
        return tryLock(name, LdlmOptions.DEFAULT);
    }

    /**
     * Locks if the lock is free, without waiting for it.
     *
     * <p><b>Blocks</b> until the server responds. Retries and cancelling work as in {@link #lock(String, LdlmOptions)}.
     *
     * @param options must have no wait timeout
     * @return a lock that is locked, or a lock that is not locked if other clients hold it
     * @throws LockSizeMismatchException if the name is in use with another size; the request had no effect
     * @throws LdlmException if the server refuses for another reason, or does not respond: see the class
     * @throws IllegalArgumentException if there is a wait timeout, or the name is not well-formed Unicode; the request
     *     had no effect
     */
    public LdlmLock tryLock(String name, LdlmOptions options) throws InterruptedException {
        return FutureAwaiter.awaitLock(locks.tryLock(checked(name), withoutWait(options), LdlmLock::new));
    }

    /** Tries as {@link #tryLock(String)} does, without blocking. */
    public CompletableFuture<LdlmLock> tryLockAsync(String name) {
        return tryLockAsync(name, LdlmOptions.DEFAULT);
    }

    /**
     * Tries as {@link #tryLock(String, LdlmOptions)} does, without blocking. The future fails with the exceptions of
     * {@code tryLock}.
     */
    public CompletableFuture<LdlmLock> tryLockAsync(String name, LdlmOptions options) {
        return toCallerFuture(locks.tryLock(checked(name), withoutWait(options), LdlmLock::new));
    }

    /**
     * Locks as {@link #lockContext(String, LdlmOptions)} does with {@link LdlmOptions#DEFAULT}. The returned lock is
     * always locked.
     */
    public LdlmLockContext lockContext(String name) throws InterruptedException {
        return lockContext(name, LdlmOptions.DEFAULT);
    }

    /**
     * Locks as {@link #lock(String, LdlmOptions)} does, for use in a try-with-resources statement. The end of the
     * statement unlocks the lock if it was locked.
     */
    public LdlmLockContext lockContext(String name, LdlmOptions options) throws InterruptedException {
        return FutureAwaiter.awaitLock(locks.lock(checked(name), options, LdlmLockContext::new));
    }

    /**
     * Locks as {@link #lockContext(String, LdlmOptions)} does, without blocking. Cancelling works as in
     * {@link #lockAsync}.
     */
    public CompletableFuture<LdlmLockContext> lockContextAsync(String name, LdlmOptions options) {
        return toCallerFuture(locks.lock(checked(name), options, LdlmLockContext::new));
    }

    /** Tries as {@link #tryLockContext(String, LdlmOptions)} does with {@link LdlmOptions#DEFAULT}. */
    public LdlmLockContext tryLockContext(String name) throws InterruptedException {
        return tryLockContext(name, LdlmOptions.DEFAULT);
    }

    /**
     * Tries as {@link #tryLock(String, LdlmOptions)} does, for use in a try-with-resources statement. The end of the
     * statement unlocks the lock if it was locked.
     */
    public LdlmLockContext tryLockContext(String name, LdlmOptions options) throws InterruptedException {
        return FutureAwaiter.awaitLock(locks.tryLock(checked(name), withoutWait(options), LdlmLockContext::new));
    }

    /**
     * Tries as {@link #tryLockContext(String, LdlmOptions)} does, without blocking. Cancelling works as in
     * {@link #lockAsync}.
     */
    public CompletableFuture<LdlmLockContext> tryLockContextAsync(String name, LdlmOptions options) {
        return toCallerFuture(locks.tryLock(checked(name), withoutWait(options), LdlmLockContext::new));
    }

    /**
     * Unlocks a lock by its key. The lock may belong to this client or to another one. If this client renews the lock,
     * the renewals stop.
     *
     * <p><b>Blocks</b> until the server responds, but does not wait for a renewal. An interrupted thread waits at most
     * two more seconds.
     *
     * <p><b>Effect.</b> If the response is lost and the retry finds no such lock, the call succeeds: the first attempt
     * unlocked the lock, or the lock ended with its connection.
     *
     * @param name the name of the lock
     * @param key the key of the lock, see {@link LdlmLock#key}
     * @throws LockDoesNotExistException if the lock is free; the request had no effect
     * @throws InvalidLockKeyException if the lock is not, or no longer, held under that key; the request had no effect
     * @throws NotLockedException if a server of version 1.0 reports one of these cases; the request had no effect
     * @throws LdlmException if the server refuses for another reason, or does not respond: see the class
     */
    public void unlock(String name, String key) {
        FutureAwaiter.awaitSent(locks.unlock(new LockNameAndKey(checked(name), key)));
    }

    /** Unlocks as {@link #unlock} does, without blocking. The future fails with the exceptions of {@code unlock}. */
    public CompletableFuture<Void> unlockAsync(String name, String key) {
        return UserCallbacks.onExecutor(settings.executor(), locks.unlock(new LockNameAndKey(checked(name), key)));
    }

    /**
     * Restarts the timeout of a lock, with another value. The lock may belong to this client or to another one. If this
     * client renews the lock in the background, it uses the new value from then on.
     *
     * <p><b>Blocks</b> until the server responds. An interrupted thread waits at most two more seconds.
     *
     * @param name the name of the lock
     * @param key the key of the lock, see {@link LdlmLock#key}
     * @param lockTimeout in whole seconds, above zero
     * @return the lock; it is renewed in the background only if this client locked it
     * @throws LockDoesNotExistOrInvalidKeyException if the lock is no longer held under that key, or has no lock
     *     timeout; the request had no effect
     * @throws LdlmException if the server refuses for another reason, or does not respond: see the class
     * @throws IllegalArgumentException if the lock timeout is out of range; the request had no effect
     */
    public LdlmLock renew(String name, String key, Duration lockTimeout) {
        return FutureAwaiter.awaitSent(locks.renew(new LockNameAndKey(checked(name), key), aboveZero(lockTimeout)));
    }

    /** Renews as {@link #renew} does, without blocking. The future fails with the exceptions of {@code renew}. */
    public CompletableFuture<LdlmLock> renewAsync(String name, String key, Duration lockTimeout) {
        return UserCallbacks.onExecutor(
                settings.executor(), locks.renew(new LockNameAndKey(checked(name), key), aboveZero(lockTimeout)));
    }

    /** Does the same as {@link #renew}. LDLM's clients before version 1.1 use this name. */
    public LdlmLock refreshLock(String name, String key, Duration lockTimeout) {
        return renew(name, key, lockTimeout);
    }

    /** Does the same as {@link #renewAsync}. */
    public CompletableFuture<LdlmLock> refreshLockAsync(String name, String key, Duration lockTimeout) {
        return renewAsync(name, key, lockTimeout);
    }

    /**
     * Closes the connection, so that the server unlocks the locks of this client. Pending calls fail, and listeners are
     * notified that their locks are lost. Closing twice is harmless.
     *
     * <p><b>Blocks</b> until the connection is closed, at most for two seconds.
     */
    @Override
    public void close() {
        locks.close();
    }

    /** Returns the address of the server, without the password. */
    @Override
    public String toString() {
        return "LdlmClient[" + settings.server() + "]";
    }

    private <L extends LdlmLock> CompletableFuture<L> toCallerFuture(CompletableFuture<L> source) {
        GrantFuture<L> target = GrantFuture.withdrawnBy(() -> {
            // The caller no longer waits for the lock. If it was granted already, unlock it.
            if (!source.cancel(true)) {
                source.thenAccept(LdlmLock::abandon);
            }
        });
        source.whenComplete((lock, failure) -> UserCallbacks.run(settings.executor(), () -> {
            if (failure != null) {
                target.completeExceptionally(LdlmLockOperations.unwrapped(failure));
            } else if (!target.deliver(lock)) {
                lock.abandon();
            }
        }));
        return target;
    }

    private static String checked(String name) {
        if (!EngineLimits.isWellFormed(name, Integer.MAX_VALUE)) {
            throw new IllegalArgumentException("a lock name is well-formed Unicode, but this one has half a character");
        }
        return name;
    }

    private static LdlmOptions withoutWait(LdlmOptions options) {
        if (options.waitTimeout().isPresent() && !options.waitTimeout().get().isZero()) {
            throw new IllegalArgumentException("a try does not wait, but has a wait timeout of "
                    + options.waitTimeout().get() + "; lock() waits");
        }
        return options;
    }

    static Duration aboveZero(Duration lockTimeout) {
        Duration time = WholeSecondsConverter.checked("a lock timeout", lockTimeout);
        if (time.isZero()) {
            throw new IllegalArgumentException("a lock is renewed for a lock timeout above 0, but this is 0");
        }
        return time;
    }

    static void warnOfPlainTextPassword(LdlmClientSettings settings) {
        if (settings.password().isPresent() && settings.tls().isEmpty() && !isThisMachine(settings.server())) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    () -> "the password for " + settings.server() + " is sent in plain text; use TLS");
        }
    }

    /** Returns whether the host is this machine, by its name alone, since a DNS lookup may take seconds. */
    private static boolean isThisMachine(ServerAddress server) {
        String host = server.host();
        return host.equals("localhost") || host.equals("::1") || host.matches("127(\\.[0-9]{1,3}){3}");
    }
}

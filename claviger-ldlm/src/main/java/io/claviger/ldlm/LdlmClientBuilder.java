package io.claviger.ldlm;

import io.claviger.LossReason;
import io.claviger.ServerAddress;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.failure.RequiredModule;
import io.claviger.spi.SystemTimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/** Builds an {@link LdlmClient}. Not thread-safe. */
public final class LdlmClientBuilder {
    /** The default port of a server: 3144. */
    public static final int DEFAULT_PORT = 3144;

    /** The number of retries that means no limit. */
    public static final int ENDLESS_RETRIES = -1;

    /** The default time between two attempts of a call: 5 s. */
    public static final Duration DEFAULT_RETRY_DELAY = Duration.ofSeconds(5);

    private static final Duration MAX_DURATION = Duration.ofDays(1);

    private final ServerAddress server;
    private Optional<String> password = Optional.empty();
    private Optional<LdlmTls> tls = Optional.empty();
    private int retries = ENDLESS_RETRIES;
    private Duration retryDelay = DEFAULT_RETRY_DELAY;
    private boolean autoRenewLocks = true;
    private RenewalRule renewalRule = RenewalRule.EVERY_THIRD;
    private Duration lockTimeout = Duration.ZERO;
    private Optional<Duration> rpcDeadline = Optional.empty();
    private boolean locksOutliveConnection;
    private BiConsumer<LdlmLock, LossReason> onLost = (lock, reason) -> {};
    private Executor executor = UserCallbacks.defaultExecutor();

    LdlmClientBuilder(String address) {
        this.server = ServerAddress.parse(address, DEFAULT_PORT);
    }

    /**
     * Sets the password. Without {@link #tls} the password is sent in plain text. The client logs a warning about that
     * unless the server is on this machine.
     *
     * @throws IllegalArgumentException if the password is empty or has characters other than printable ASCII, which
     *     LDLM cannot send
     */
    public LdlmClientBuilder password(String secret) {
        if (secret.isEmpty() || !secret.chars().allMatch(c -> c >= ' ' && c <= '~')) {
            throw new IllegalArgumentException("a password has 1 or more printable characters of ASCII, but this has "
                    + (secret.isEmpty() ? "none" : "others, which LDLM cannot send"));
        }
        this.password = Optional.of(secret);
        return this;
    }

    /**
     * Encrypts the connection with TLS. {@link LdlmTls#SYSTEM} trusts the same CAs as this Java
     * runtime.
     */
    public LdlmClientBuilder tls(LdlmTls files) {
        this.tls = Optional.of(files);
        return this;
    }

    /**
     * Sets how often a call is retried while the server is unavailable; the default is no limit. Failures that a retry
     * cannot fix, such as a wrong password, are not retried.
     *
     * @param times 0 = never, {@link #ENDLESS_RETRIES} = no limit
     * @throws IllegalArgumentException if the number is below -1
     */
    public LdlmClientBuilder retries(int times) {
        if (times < ENDLESS_RETRIES) {
            throw new IllegalArgumentException("retries are 0 or more, or -1 for no limit, but these are " + times);
        }
        this.retries = times;
        return this;
    }

    /**
     * Sets the time between two attempts of a call; the default is {@link #DEFAULT_RETRY_DELAY}.
     *
     * @throws IllegalArgumentException if it is not above zero, or longer than a day
     */
    public LdlmClientBuilder retryDelay(Duration delay) {
        this.retryDelay = limited("a retry delay", delay);
        return this;
    }

    /** Sets whether locks with a timeout are renewed in the background; the default is {@code true}. */
    public LdlmClientBuilder autoRenewLocks(boolean renew) {
        this.autoRenewLocks = renew;
        return this;
    }

    /** Does the same as {@link #autoRenewLocks}. LDLM's clients before version 1.1 use this name. */
    public LdlmClientBuilder autoRefreshLocks(boolean refresh) {
        return autoRenewLocks(refresh);
    }

    /** Sets when locks are renewed in the background; the default is {@link RenewalRule#EVERY_THIRD}. */
    public LdlmClientBuilder renewalRule(RenewalRule rule) {
        this.renewalRule = rule;
        return this;
    }

    /**
     * Sets the lock timeout of all locks whose options have none. The default is zero, which means no timeout.
     *
     * @param time in whole seconds
     * @throws IllegalArgumentException if it is negative, above 2,147,483,647 s, or not in whole seconds
     */
    public LdlmClientBuilder lockTimeout(Duration time) {
        this.lockTimeout = WholeSecondsConverter.checked("a lock timeout", time);
        return this;
    }

    /**
     * Sets the deadline of each attempt of a call; the default is no deadline. A request that waits for a lock gets its
     * wait timeout in addition, and a wait without a limit has no deadline. A call that misses its deadline fails and
     * is not retried.
     *
     * @throws IllegalArgumentException if it is not above zero, or longer than a day
     */
    public LdlmClientBuilder rpcDeadline(Duration deadline) {
        this.rpcDeadline = Optional.of(limited("an RPC deadline", deadline));
        return this;
    }

    /**
     * Sets whether the server runs with {@code no_clear_on_disconnect}, so that locks survive the loss of their
     * connection. The default is {@code false}: locks that are not renewed in the background are lost with their
     * connection. For the other locks, the next renewal shows whether the server still holds them. With a Claviger
     * server and {@code false}, a lock is also lost if that renewal fails, or if the server is silent for too long.
     */
    public LdlmClientBuilder locksOutliveConnection(boolean outlive) {
        this.locksOutliveConnection = outlive;
        return this;
    }

    /**
     * Sets a listener that is notified of each lost lock, in addition to the lock's own listeners. It runs on the
     * client's executor.
     */
    public LdlmClientBuilder onLost(BiConsumer<LdlmLock, LossReason> listener) {
        this.onLost = listener;
        return this;
    }

    /** Sets the executor of listeners and dependent stages; the default is a shared pool of up to 64 daemon threads. */
    public LdlmClientBuilder executor(Executor runner) {
        this.executor = runner;
        return this;
    }

    /**
     * Returns the client. It connects with its first call, so this method succeeds even if the server is down.
     *
     * @throws IllegalArgumentException if a TLS file cannot be used
     * @throws IllegalStateException if a module is missing. The message has the line to add
     */
    public LdlmClient connect() {
        RequiredModule.check(
                "claviger-ldlm",
                LdlmClient.class,
                RequiredModule.LOGGING,
                RequiredModule.GUAVA,
                RequiredModule.NETTY_HTTP2,
                RequiredModule.NETTY_EPOLL);
        LdlmClientSettings settings = settings();
        LdlmClient.warnOfPlainTextPassword(settings);
        return new LdlmClient(
                settings, new LdlmLockOperations(settings, new GrpcLdlmWire(settings), SystemTimeSource.INSTANCE));
    }

    LdlmClientSettings settings() {
        return new LdlmClientSettings(
                server,
                password,
                tls,
                retries,
                retryDelay,
                autoRenewLocks,
                renewalRule,
                lockTimeout,
                rpcDeadline,
                locksOutliveConnection,
                onLost,
                executor);
    }

    private static Duration limited(String what, Duration time) {
        if (time.isNegative() || time.isZero() || time.compareTo(MAX_DURATION) > 0) {
            throw new IllegalArgumentException(what + " is above 0 and at most a day, but this is " + time);
        }
        return time;
    }
}

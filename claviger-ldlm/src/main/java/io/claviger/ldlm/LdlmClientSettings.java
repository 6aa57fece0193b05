package io.claviger.ldlm;

import io.claviger.LossReason;
import io.claviger.ServerAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/** The settings of a client. {@link LdlmClientBuilder} documents each of them. */
record LdlmClientSettings(
        ServerAddress server,
        Optional<String> password,
        Optional<LdlmTls> tls,
        int retries,
        Duration retryDelay,
        boolean autoRenewLocks,
        RenewalRule renewalRule,
        Duration lockTimeout,
        Optional<Duration> rpcDeadline,
        boolean locksOutliveConnection,
        BiConsumer<LdlmLock, LossReason> onLost,
        Executor executor) {

    /** Returns the lock timeout of a request: the one in its options, or else the client's default; zero = none. */
    Duration lockTimeout(LdlmOptions options) {
        return options.lockTimeout().orElse(lockTimeout);
    }

    /** Returns the address of the server and whether TLS is used, without the password. */
    @Override
    public String toString() {
        return "LdlmSettings[" + server + (tls.isPresent() ? ", TLS" : "") + "]";
    }
}

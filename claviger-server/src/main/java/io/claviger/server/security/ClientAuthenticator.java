package io.claviger.server.security;

import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Caller;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.limits.ConnectionLimiter;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a client by a password or a certificate. Delays the results for addresses that have sent wrong
 * passwords, except for the passwords of the access file, which are too random to guess (A7). Thread-safe; never
 * blocks.
 */
public final class ClientAuthenticator {
    private final @Nullable Password password;
    private final @Nullable ReloadingAccessFile access;
    private final PasswordAttemptThrottle throttle;
    private volatile Consumer<@Nullable SocketAddress> wrongPasswordListener = address -> {};

    /** The result of a check. */
    public enum Verdict {
        /** The password is right. */
        RIGHT,
        /** The password is wrong. */
        WRONG,
        /** The password was not checked, because too many attempts from this address are waiting for their results. */
        TOO_MANY
    }

    /**
     * A result that must not be revealed before the delay has passed, neither by a response nor by a change of
     * behaviour. The shared password from an address with recent failures waits as long as a wrong one.
     *
     * @param delayNanos how long to wait; 0 or more
     * @param found the caller with the password; null unless the password is right
     */
    public record AuthResult(
            Verdict verdict, long delayNanos, @Nullable Caller found) {
        /** Returns the caller. The password must be right. */
        public Caller caller() {
            return Objects.requireNonNull(found, "the password is not right");
        }
    }

    ClientAuthenticator(@Nullable Password password, @Nullable ReloadingAccessFile access, LongSupplier nanoClock) {
        this.access = access;
        this.password = password;
        this.throttle = new PasswordAttemptThrottle(nanoClock);
    }

    /** Sets a listener that gets the address of each client with a wrong password. */
    public void onWrongPassword(Consumer<@Nullable SocketAddress> listener) {
        wrongPasswordListener = listener;
    }

    /**
     * Checks an attempt.
     *
     * @param from the address of the client; null = unknown
     */
    public AuthResult authenticate(@Nullable SocketAddress from, byte[] attempt) {
        return authenticate(from, List.of(attempt));
    }

    /**
     * Recognizes a password on a connection that has sent a right one before, without a delay. So an attacker on the same
     * machine cannot slow down connected clients. If the result is empty, the front must {@link #authenticate} the attempt.
     */
    public Optional<Caller> recognize(ConnectionLimiter.Slot slot, byte[] attempt) {
        return recognize(slot, List.of(attempt));
    }

    Optional<Caller> recognize(ConnectionLimiter.Slot slot, List<byte[]> candidates) {
        Caller caller = slot.isPasswordAccepted() ? find(candidates) : null;
        // People choose the shared password, so another identity must not be able to guess it quickly.
        return Optional.ofNullable(caller)
                .filter(found -> !found.isNamed() || !isShared(candidates) || slot.belongsTo(found));
    }

    /**
     * Identifies a client that has sent no password by its certificate; empty if the access file names none of its names.
     *
     * @param session null without TLS
     */
    public Optional<Caller> byCertificate(@Nullable SSLSession session) {
        try {
            return access == null || session == null
                    ? Optional.empty()
                    : byCertificate(List.of(session.getPeerCertificates()));
        } catch (SSLPeerUnverifiedException none) {
            return Optional.empty();
        }
    }

    /** Does the same for the verified certificates of a client, its own first. */
    public Optional<Caller> byCertificate(List<? extends Certificate> chain) {
        if (access == null || chain.isEmpty() || !access.rules().hasCertificates()) {
            return Optional.empty();
        }
        List<String> names = CertificateNameReader.of(chain);
        return Caller.of(
                access,
                rules -> names.stream()
                        .flatMap(name -> rules.byCertificate(name).stream())
                        .findFirst());
    }

    /** Does the same as the other method, for a connection of Netty. */
    public Optional<Caller> byCertificate(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls == null || !tls.handshakeFuture().isSuccess()
                ? Optional.empty()
                : byCertificate(tls.engine().getSession());
    }

    /**
     * Checks an attempt with several candidate passwords, such as a header with or without a scheme. One of them must
     * match.
     */
    AuthResult authenticate(@Nullable SocketAddress from, List<byte[]> candidates) {
        Caller caller = find(candidates);
        // The access file may also have the hash of the shared password.
        if (!isShared(candidates) && caller != null) {
            return new AuthResult(Verdict.RIGHT, 0, caller);
        }
        long delayNanos = throttle.attempt(from);
        if (delayNanos == PasswordAttemptThrottle.TOO_MANY) {
            return new AuthResult(Verdict.TOO_MANY, 0, null);
        }
        if (caller != null) {
            return new AuthResult(Verdict.RIGHT, delayNanos, caller);
        }
        if (!isRemoved(candidates)) {
            throttle.failed(from);
        }
        wrongPasswordListener.accept(from);
        return new AuthResult(Verdict.WRONG, delayNanos, null);
    }

    /**
     * Returns whether an attempt is a removed password. Its clients retry until their sessions end, which must not delay the
     * shared password at their address. Among several candidates, another one could be a guess.
     */
    private boolean isRemoved(List<byte[]> candidates) {
        return access != null && candidates.size() == 1 && access.hasRemoved(candidates.get(0));
    }

    private boolean isShared(List<byte[]> candidates) {
        boolean shared = false;
        for (byte[] candidate : candidates) {
            // Compare all of them, so that the time does not reveal which one matched.
            shared |= password != null && password.matches(candidate);
        }
        return shared;
    }

    /**
     * Returns the caller with one of the candidates as its password; null if there is none. Does not count the attempt.
     */
    private @Nullable Caller find(List<byte[]> candidates) {
        boolean shared = isShared(candidates);
        Caller found = null;
        for (byte[] candidate : candidates) {

            if (access != null && candidate.length > 0) {
                String hash = AccessRules.hash(candidate);
                found = Caller.of(access, rules -> rules.byPasswordHash(hash)).orElse(found);
            }
        }
        if (found != null || !shared) {
            return found;
        }
        return access == null
                ? Caller.UNRESTRICTED
                : Caller.of(access, rules -> Optional.of(rules.shared())).orElseThrow();
    }
}

package io.claviger.server.security;

import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Caller;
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
 * Finds the caller for a password or a certificate. Delays the results for addresses that have sent wrong passwords, except
 * for the passwords of the access file, which are too random to guess (A7). Thread-safe; never blocks.
 */
public final class PasswordCheck {
    private final @Nullable Password password;
    private final @Nullable ReloadingAccessFile access;
    private final Throttle throttle;
    private volatile Consumer<@Nullable SocketAddress> refused = address -> {};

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
     * A result that must not be revealed before the delay has passed, neither by an answer nor by a change of
     * behaviour. The shared password from an address with recent failures waits as long as a wrong one.
     *
     * @param delayNanos how long to wait; 0 or more
     * @param found the caller with the password; null unless the password is right
     */
    public record Judgement(
            Verdict verdict, long delayNanos, @Nullable Caller found) {
        /** Returns the caller. The password must be right. */
        public Caller caller() {
            return Objects.requireNonNull(found, "the password is not right");
        }
    }

    PasswordCheck(@Nullable Password password, @Nullable ReloadingAccessFile access, LongSupplier nanoClock) {
        this.access = access;
        this.password = password;
        this.throttle = new Throttle(nanoClock);
    }

    /** Sets a listener that gets the address of each client with a wrong password. */
    public void onWrong(Consumer<@Nullable SocketAddress> listener) {
        refused = listener;
    }

    /**
     * Checks an attempt.
     *
     * @param from the address of the client; null = unknown
     */
    public Judgement judge(@Nullable SocketAddress from, byte[] attempt) {
        return judge(from, List.of(attempt));
    }

    /**
     * Recognizes a password on a connection that has sent a right one before, without a delay. So an attacker on the same
     * machine cannot slow down connected clients. If the result is empty, the front must {@link #judge} the attempt.
     */
    public Optional<Caller> recognize(ConnectionLimiter.Slot place, byte[] attempt) {
        return recognize(place, List.of(attempt));
    }

    Optional<Caller> recognize(ConnectionLimiter.Slot place, List<byte[]> readings) {
        Caller caller = place.isPasswordAccepted() ? find(readings) : null;
        // People choose the shared password, so another identity must not be able to guess it quickly.
        return Optional.ofNullable(caller)
                .filter(found -> !found.isNamed() || !isShared(readings) || place.belongsTo(found));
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
        List<String> names = CertificateNames.of(chain);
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

    /** Checks an attempt with several readings, such as a header with or without a scheme. One of them must match. */
    Judgement judge(@Nullable SocketAddress from, List<byte[]> readings) {
        Caller caller = find(readings);
        // The access file may also have the hash of the shared password.
        if (!isShared(readings) && caller != null) {
            return new Judgement(Verdict.RIGHT, 0, caller);
        }
        long delayNanos = throttle.attempt(from);
        if (delayNanos == Throttle.TOO_MANY) {
            return new Judgement(Verdict.TOO_MANY, 0, null);
        }
        if (caller != null) {
            return new Judgement(Verdict.RIGHT, delayNanos, caller);
        }
        if (!isRemoved(readings)) {
            throttle.failed(from);
        }
        refused.accept(from);
        return new Judgement(Verdict.WRONG, delayNanos, null);
    }

    /**
     * Returns whether an attempt is a removed password. Its clients retry until their sessions end, which must not delay the
     * shared password at their address. Among several readings, another one could be a guess.
     */
    private boolean isRemoved(List<byte[]> readings) {
        return access != null && readings.size() == 1 && access.hasRemoved(readings.get(0));
    }

    private boolean isShared(List<byte[]> readings) {
        boolean shared = false;
        for (byte[] reading : readings) {
            // Compare all of them, so that the time does not reveal which one matched.
            shared |= password != null && password.matches(reading);
        }
        return shared;
    }

    /** Returns the caller with one of the readings as its password; null if there is none. Does not count the attempt. */
    private @Nullable Caller find(List<byte[]> readings) {
        boolean shared = isShared(readings);
        Caller found = null;
        for (byte[] reading : readings) {

            if (access != null && reading.length > 0) {
                String hash = AccessRules.hash(reading);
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

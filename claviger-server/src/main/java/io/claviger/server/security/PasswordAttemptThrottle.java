package io.claviger.server.security;

import io.claviger.server.limits.ClientNetworkKey;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Slows down attempts to guess a password. After a wrong password, the responses to all further attempts from that
 * address are delayed, whether the password is right or wrong. The delay is {@link #FIRST_DELAY} after one failure. It
 * doubles with each failure up to {@link #MAX_DELAY}, and ends after {@link #RESET_AFTER} without a failure. A right password
 * does not end the delay. Otherwise a regular client would remove it for an attacker on the same machine.
 *
 * <p>Attempts at the same time all wait for the same delay and not one after the other. So many wrong attempts do not
 * keep a regular client out for longer than {@link #MAX_DELAY}. If an address makes more than {@link #MAX_AT_ONCE}
 * attempts within one delay, the others are rejected without a check.
 *
 * <p>{@link ClientNetworkKey} defines what counts as one address. Above {@link #MAX_ADDRESSES}, the address with the oldest
 * failure is forgotten. Thread-safe. Never blocks for longer than a lookup in a map.
 */
final class PasswordAttemptThrottle {
    static final Duration FIRST_DELAY = Duration.ofMillis(100);
    static final Duration MAX_DELAY = Duration.ofSeconds(2);
    static final Duration RESET_AFTER = Duration.ofMinutes(1);
    static final int MAX_ADDRESSES = 10_000;
    static final int MAX_AT_ONCE = 100;

    /** The result for an attempt that is rejected without a check. */
    static final long TOO_MANY = -1;

    private static final int MAX_DOUBLINGS = 10;

    private final LongSupplier nanoClock;
    private final Map<String, Offender> offenders = new LinkedHashMap<>();

    private static final class Offender {
        private int failures;
        private long failedNanos;
        private long windowNanos;
        private int inWindow;
    }

    PasswordAttemptThrottle(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /**
     * Counts an attempt.
     *
     * @param from the address of the client; null = unknown. All unknown addresses count as one
     * @return how many nanoseconds the response must wait, or {@link #TOO_MANY}
     */
    synchronized long attempt(@Nullable SocketAddress from) {
        String key = ClientNetworkKey.of(from);
        Offender offender = offenders.get(key);
        if (offender == null) {
            return 0;
        }
        long now = nanoClock.getAsLong();
        if (now - offender.failedNanos >= RESET_AFTER.toNanos()) {
            offenders.remove(key);
            return 0;
        }
        long delay = delayNanos(offender.failures);
        if (now - offender.windowNanos >= delay) {
            offender.windowNanos = now;
            offender.inWindow = 0;
        }
        return ++offender.inWindow > MAX_AT_ONCE ? TOO_MANY : delay;
    }

    /** Counts a failure. Must be called at the time of the attempt and not of its delayed response. */
    synchronized void failed(@Nullable SocketAddress from) {
        String key = ClientNetworkKey.of(from);
        Offender offender = offenders.remove(key);
        if (offender == null) {
            offender = new Offender();
            offender.windowNanos = nanoClock.getAsLong();
        }
        offender.failures = Math.min(offender.failures + 1, MAX_DOUBLINGS);
        offender.failedNanos = nanoClock.getAsLong();
        offenders.put(key, offender);
        if (offenders.size() > MAX_ADDRESSES) {
            offenders.remove(offenders.keySet().iterator().next());
        }
    }

    synchronized int addresses() {
        return offenders.size();
    }

    private static long delayNanos(int failures) {
        return Math.min(FIRST_DELAY.toNanos() << (failures - 1), MAX_DELAY.toNanos());
    }
}

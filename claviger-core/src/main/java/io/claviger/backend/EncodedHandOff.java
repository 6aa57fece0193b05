package io.claviger.backend;

import io.claviger.LockOptions;
import io.claviger.LockOptions.Renewal;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.OwnerKey;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * The text form of a lease that was handed off. It contains everything that the next holder needs. The text is a
 * secret, and one word of letters, digits, {@code -}, {@code _} and {@code .}.
 *
 * @param name the name of the lock
 * @param ticket the key under which the grant is parked
 * @param options the options of the lease. The text contains only the length of the lease and how it is renewed
 */
public record EncodedHandOff(String name, OwnerKey ticket, LockOptions options) {
    private static final String FORMAT_PREFIX = "claviger1";
    private static final int PARTS = 6;

    /** Returns this lease as text. */
    public String encode() {
        String body = String.join(
                ".",
                FORMAT_PREFIX,
                ticket.text(),
                Long.toString(options.lease().map(Duration::toNanos).orElse(0L)),
                options.renewal().name().toLowerCase(java.util.Locale.ROOT),
                Base64.getUrlEncoder().withoutPadding().encodeToString(name.getBytes(StandardCharsets.UTF_8)));
        return body + "." + checksum(body);
    }

    /**
     * Parses a text that {@link #encode} returned.
     *
     * @throws IllegalArgumentException if the text is incomplete or has another form
     */
    public static EncodedHandOff decode(String text) {
        String whole = text.strip();
        String[] parts = whole.split("\\.", -1);
        if (!parts[0].equals(FORMAT_PREFIX)) {
            throw new IllegalArgumentException(
                    "this is no handed-off lease: its text begins with '" + FORMAT_PREFIX + ".'");
        }
        int end = whole.lastIndexOf('.');
        if (parts.length != PARTS || !checksum(whole.substring(0, end)).equals(parts[PARTS - 1])) {
            throw new IllegalArgumentException("the text of a handed-off lease was cut or changed");
        }
        try {
            long leaseNanos = Long.parseLong(parts[2]);
            Optional<Duration> lease = leaseNanos == 0 ? Optional.empty() : Optional.of(Duration.ofNanos(leaseNanos));
            LockOptions options = new LockOptions(
                    lease,
                    Renewal.valueOf(parts[3].toUpperCase(java.util.Locale.ROOT)),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
            String name = new String(Base64.getUrlDecoder().decode(parts[4]), StandardCharsets.UTF_8);
            if (name.isEmpty() || !EngineLimits.isWellFormed(name, EngineLimits.MAX_NAME_LENGTH)) {
                throw new IllegalArgumentException("no lock has such a name");
            }
            return new EncodedHandOff(name, OwnerKey.parse(parts[1]).orElseThrow(), options);
        } catch (IllegalArgumentException | java.util.NoSuchElementException bad) {
            throw new IllegalArgumentException("the text of a handed-off lease cannot be understood", bad);
        }
    }

    /** Leaves out the ticket, which is a secret. */
    @Override
    public String toString() {
        return "HandOffText[" + name + ", hidden]";
    }

    /**
     * Detects texts that were cut or changed by accident. Forged texts need no protection, because a forger would have
     * to know the ticket.
     */
    private static String checksum(String body) {
        CRC32 crc = new CRC32();
        crc.update(body.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(crc.getValue());
    }
}

package io.claviger.fence;

import io.claviger.CurrentLeases;
import io.claviger.FencingToken;
import io.claviger.Lease;
import io.claviger.fence.internal.FenceBypass;
import io.claviger.internal.holds.AcquiredLeases;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * The name of a lock and the fencing token of its holder. Storage remembers the greatest token of each name, and refuses
 * writes with a smaller one.
 *
 * @param name the name of the lock
 * @param token the token of the holder
 */
public record Fence(String name, FencingToken token) {
    /** The HTTP header that carries a fence to another service, as {@code name=token}. The name is encoded as in a URL. */
    static final String HEADER = "Claviger-Fence";

    /** The fences of the HTTP request that the thread serves. */
    private static final ThreadLocal<List<Fence>> RECEIVED = ThreadLocal.withInitial(List::of);

    /**
     * Returns the fences under which the current thread writes: those of the HTTP request that it serves, of its
     * {@link CurrentLeases}, and of the leases that it has acquired with a blocking call and not closed. Leases that are not exclusive are left out, because several holders may write then.
     */
    public static List<Fence> current() {
        if (FenceBypass.isActive()) {
            return List.of();
        }
        return Stream.concat(RECEIVED.get().stream(), leases().map(Fence::of))
                .distinct()
                .toList();
    }

    /** Returns whether this thread has this fence from a lease that has ended. */
    boolean hasEnded() {
        return leases().anyMatch(lease -> of(lease).equals(this) && !lease.isValid());
    }

    private static Stream<Lease> leases() {
        return Stream.concat(AcquiredLeases.get().stream(), CurrentLeases.get().stream())
                .filter(Lease::isExclusive);
    }

    private static Fence of(Lease lease) {
        return new Fence(lease.name(), lease.token());
    }

    /** Sets the fences of the HTTP request that this thread serves, and returns the previous ones. */
    static List<Fence> receive(List<Fence> fences) {
        List<Fence> before = RECEIVED.get();
        if (fences.isEmpty()) {
            RECEIVED.remove();
        } else {
            RECEIVED.set(fences);
        }
        return before;
    }

    String toHeader() {
        return URLEncoder.encode(name, StandardCharsets.UTF_8) + "=" + token;
    }

    /**
     * Reads a header.
     *
     * @throws IllegalArgumentException if it is malformed. The message has one line for the caller
     */
    static Fence ofHeader(String text) {
        int equals = text.indexOf('=');
        try {
            return new Fence(
                    URLDecoder.decode(text.substring(0, equals), StandardCharsets.UTF_8),
                    new FencingToken(Long.parseLong(text.substring(equals + 1))));
        } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
            throw new IllegalArgumentException(
                    "the header " + HEADER + " is malformed: expected name=token, such as orders%2F7=42", malformed);
        }
    }

    /** Returns an error message for a write that was refused because storage has a greater token. */
    String outdated(FencingToken newest) {
        return "refused: " + this + " is outdated, because a later holder with token " + newest
                + " has worked since. Roll back, and acquire the lock again to repeat the work";
    }

    /** Returns the name and the token for an error message. */
    @Override
    public String toString() {
        return "lock '" + name + "', token " + token;
    }
}

package io.claviger.server.requests;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The SHA-512 of a list of values. Keys and session ids are derived from it and stored, so its input must never change
 * (H5). Not thread-safe.
 */
final class Digest {
    private final MessageDigest hash;
    private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);

    /** @param purpose keeps the results for different purposes apart */
    Digest(String purpose) {
        try {
            hash = MessageDigest.getInstance("SHA-512");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("every Java runtime has SHA-512", missing);
        }
        add(purpose);
    }

    Digest add(long value) {
        hash.update(number.putLong(0, value).array());
        return this;
    }

    Digest add(byte[] bytes) {
        add(bytes.length);
        hash.update(bytes);
        return this;
    }

    Digest add(String text) {
        return add(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the 64 bytes of the result. */
    ByteBuffer finish() {
        return ByteBuffer.wrap(hash.digest());
    }
}

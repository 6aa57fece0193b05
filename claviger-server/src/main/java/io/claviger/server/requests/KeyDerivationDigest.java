package io.claviger.server.requests;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The SHA-512 of a list of values. Keys and session ids are derived from it and stored, so its input must never change
 * (H5). Not thread-safe.
 */
final class KeyDerivationDigest {
    private final MessageDigest hash;
    private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);

    /** @param purpose keeps the results for different purposes apart */
    KeyDerivationDigest(String purpose) {
        try {
            hash = MessageDigest.getInstance("SHA-512");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("every Java runtime has SHA-512", missing);
        }
        add(purpose);
    }

    KeyDerivationDigest add(long value) {
        hash.update(number.putLong(0, value).array());
        return this;
    }

    KeyDerivationDigest add(byte[] bytes) {
        add(bytes.length);
        hash.update(bytes);
        return this;
    }

    KeyDerivationDigest add(String text) {
        return add(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the 64 bytes of the result. */
    ByteBuffer finish() {
        return ByteBuffer.wrap(hash.digest());
    }
}

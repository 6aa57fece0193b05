package io.claviger.server.sequencer;

import io.claviger.engine.OwnerKey;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Generates unpredictable owner keys and session secrets in bulk. The source is a stream of AES-256 in counter mode.
 * The first 32 bytes of each block become the next AES key and are never returned. So earlier keys cannot be computed
 * from the current content of the memory (Bernstein, "Fast-key-erasure random-number generators", 2017). Not
 * thread-safe: each event loop has its own.
 */
public final class BulkOwnerKeyGenerator {
    private static final int SEED_BYTES = 32;
    private static final int BLOCK_BYTES = 16 * 512;
    private static final IvParameterSpec ZERO = new IvParameterSpec(new byte[16]);

    private final byte[] zeros = new byte[SEED_BYTES + BLOCK_BYTES];
    private final byte[] block = new byte[SEED_BYTES + BLOCK_BYTES];
    private final ByteBuffer keys = ByteBuffer.wrap(block);
    private final Cipher cipher;

    /** Creates a generator with its own random seed. */
    public BulkOwnerKeyGenerator() {
        try {
            cipher = Cipher.getInstance("AES/CTR/NoPadding");
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("every Java runtime has AES", missing);
        }
        byte[] seed = new byte[SEED_BYTES];
        new SecureRandom().nextBytes(seed);
        System.arraycopy(seed, 0, block, 0, SEED_BYTES);
        keys.position(block.length);
    }

    /** Returns a new random key. */
    public OwnerKey next() {
        if (!keys.hasRemaining()) {
            refill();
        }
        long high = keys.getLong();
        long low = keys.getLong();
        // Erase the key that is returned.
        keys.putLong(keys.position() - 16, 0).putLong(keys.position() - 8, 0);
        return new OwnerKey(high, low);
    }

    /** Returns the hash of a session's secret. The state and the log contain only this hash. */
    public static OwnerKey hash(OwnerKey secret) {
        try {
            byte[] bytes = ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(secret.high())
                    .putLong(secret.low())
                    .array();
            ByteBuffer hash =
                    ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(bytes));
            return new OwnerKey(hash.getLong(), hash.getLong());
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("every Java runtime has SHA-256", missing);
        }
    }

    private void refill() {
        try {
            cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(block, 0, SEED_BYTES, "AES"), ZERO);
            cipher.doFinal(zeros, 0, zeros.length, block, 0);
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("AES in counter mode takes any key", impossible);
        }
        keys.position(SEED_BYTES);
    }
}

package io.claviger.client;

import io.claviger.engine.OwnerKey;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Creates owner keys: 128 bits of strong randomness each, because a client that guesses a key could release the grant. The random bytes are
 * drawn in blocks, which is much cheaper than drawing each key separately.
 */
final class OwnerKeyGenerator {
    private static final int BLOCK_BYTES = 1_024;
    private static final File DEVICE = new File("/dev/urandom");

    /** Shared by all threads, because a virtual thread often needs only one key. */
    private static final Queue<OwnerKey> UNUSED = new ConcurrentLinkedQueue<>();

    private OwnerKeyGenerator() {}

    static OwnerKey next() {
        OwnerKey key = UNUSED.poll();
        while (key == null) {
            drawBlock();
            key = UNUSED.poll();
        }
        return key;
    }

    private static void drawBlock() {
        ByteBuffer block = ByteBuffer.wrap(randomBytes());
        while (block.hasRemaining()) {
            UNUSED.add(new OwnerKey(block.getLong(), block.getLong()));
        }
    }

    private static byte[] randomBytes() {
        byte[] bytes = new byte[BLOCK_BYTES];
        if (!readDevice(bytes)) {
            new SecureRandom().nextBytes(bytes);
        }
        return bytes;
    }

    /**
     * Fills the array from the operating system, and returns whether that worked. {@link SecureRandom} reads the same device, but its first
     * use takes a tenth of the time of {@code claviger run}.
     */
    private static boolean readDevice(byte[] bytes) {
        // On Windows the path is not absolute. Any user could create a file there.
        if (!DEVICE.isAbsolute()) {
            return false;
        }
        try (InputStream device = new FileInputStream(DEVICE)) {
            return device.readNBytes(bytes, 0, bytes.length) == bytes.length;
        } catch (IOException | SecurityException unreadable) {
            return false;
        }
    }
}

package io.claviger.client;

import io.claviger.engine.OwnerKey;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Creates owner keys: 128 bits of strong randomness each, because a client that guesses a key could release the grant. The random bytes are
 * drawn in blocks, which is much cheaper than drawing each key separately.
 */
final class Keys {
    private static final int BLOCK_BYTES = 1_024;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Shared by all threads, because a virtual thread often needs only one key. */
    private static final Queue<OwnerKey> UNUSED = new ConcurrentLinkedQueue<>();

    private Keys() {}

    static OwnerKey next() {
        OwnerKey key = UNUSED.poll();
        while (key == null) {
            drawBlock();
            key = UNUSED.poll();
        }
        return key;
    }

    private static void drawBlock() {
        ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
        RANDOM.nextBytes(block.array());
        while (block.hasRemaining()) {
            UNUSED.add(new OwnerKey(block.getLong(), block.getLong()));
        }
    }
}

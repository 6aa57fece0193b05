package io.claviger.lab.crash;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates loopback ports from one block for each run. The block lies below the ports that the kernel assigns, so a
 * port stays free while its node is down. The run listens on the first port, which keeps other runs out of the block.
 */
final class PortAllocator {
    private static final int LOWEST = 10_000;
    private static final int BLOCKS = 100;
    private static final int SIZE = 100;

    private final ServerSocket guard = reserve();
    private final Set<Integer> taken = new HashSet<>();
    private int last;

    PortAllocator() throws IOException {}

    private static ServerSocket reserve() throws IOException {
        int first = ThreadLocalRandom.current().nextInt(BLOCKS);
        for (int i = 0; ; i++) {
            try {
                return listen(LOWEST + (first + i) % BLOCKS * SIZE);
            } catch (IOException inUse) {
                if (i == BLOCKS) {
                    throw inUse;
                }
            }
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }

    /** Returns a free port. Released ports are reused last. */
    int take() throws IOException {
        for (int i = 0; i < SIZE; i++) {
            last = (last + 1) % SIZE;
            int port = guard.getLocalPort() + last;
            if (isFree(port) && taken.add(port)) {
                return port;
            }
        }
        throw new IOException("no port is free after " + guard.getLocalPort());
    }

    void release(int port) {
        taken.remove(port);
    }

    private static boolean isFree(int port) {
        try {
            listen(port).close();
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }
}

package io.claviger.testkit.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds loopback ports that stay free while nothing listens on them: for a server that restarts, or an address without a
 * server. A port from {@code new ServerSocket(0)} does not, since the kernel gives it to the next connection or listener.
 * Thread-safe.
 */
public final class FreePorts {
    /** The range lies below the ports that Linux, macOS and Windows assign. */
    private static final int FIRST = 20_000;

    /** The range ends before 27660, where the fixed ports of the stored clusters of earlier releases begin. */
    private static final int COUNT = 7_500;

    /** The UDP port with the same number keeps other tests away, also in other processes, until this one ends. */
    private static final Queue<DatagramSocket> CLAIMS = new ConcurrentLinkedQueue<>();

    private FreePorts() {}

    /** Returns a TCP port that no other call returns while this process runs. */
    public static int next() {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        int offset = ThreadLocalRandom.current().nextInt(COUNT);
        for (int tries = 1; ; tries++) {
            int port = FIRST + (offset + tries) % COUNT;
            try {
                // The claim comes first, or the probe could take the port from a server of another test.
                CLAIMS.add(new DatagramSocket(port, loopback));
                new ServerSocket(port, 1, loopback).close();
                return port;
            } catch (IOException taken) {
                if (tries == COUNT) {
                    throw new UncheckedIOException("no free port on the loopback interface", taken);
                }
            }
        }
    }
}

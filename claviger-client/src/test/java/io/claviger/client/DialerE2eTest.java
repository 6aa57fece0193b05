package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.claviger.ServerAddress;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Tests a host whose old address swallows packets. */
@Timeout(60)
@EnabledOnOs(value = OS.LINUX, disabledReason = "skipped: the test needs several loopback addresses")
@Tag("full") // waits for connect timeouts
class DialerE2eTest {
    private static final int MOST_WAITING = 20;
    private static final InetAddress SILENT = loopback(2);
    private static final InetAddress LISTENING = loopback(3);
    private static final InetAddress REFUSING = loopback(4);

    private final List<Closeable> open = new ArrayList<>();
    private final AtomicInteger lookups = new AtomicInteger();
    private int port;

    private static InetAddress loopback(int last) {
        return new InetSocketAddress("127.0.0." + last, 0).getAddress();
    }

    /** The system swallows the packets for a port whose queue is full. */
    @BeforeEach
    void listen() throws IOException {
        ServerSocket full = new ServerSocket(0, 1, SILENT);
        open.add(full);
        port = full.getLocalPort();
        open.add(new ServerSocket(port, 1, LISTENING));
        try {
            while (open.size() < MOST_WAITING) {
                Socket socket = new Socket();
                open.add(socket);
                socket.connect(full.getLocalSocketAddress(), 100);
            }
        } catch (SocketTimeoutException swallowed) {
            return;
        }
        assumeThat(open)
                .as("this system accepts more connections than it should")
                .hasSizeLessThan(MOST_WAITING);
    }

    @AfterEach
    void close() throws IOException {
        for (Closeable each : open) {
            each.close();
        }
    }

    private SocketChannel dial(Dialer.HostResolver lookup) throws IOException {
        return new Dialer(new ServerAddress("lock1", port), lookup, open::add).dial();
    }

    @Test
    void aNewAddressIsUsedWhileTheOldOneIsSilent_alsoIfTheHostWasUnknownMeanwhile() throws IOException {
        SocketChannel connected = dial(host -> switch (lookups.incrementAndGet()) {
            case 1 -> new InetAddress[] {SILENT};
            case 2 -> throw new UnknownHostException(host);
            default -> new InetAddress[] {LISTENING};
        });
        assertThat(connected.socket().getInetAddress()).isEqualTo(LISTENING);
        assertThat(connected.isBlocking()).isTrue();
    }

    @Test
    void allAddressesAreTried() throws IOException {
        SocketChannel connected = dial(host -> new InetAddress[] {REFUSING, SILENT, LISTENING});
        assertThat(connected.socket().getInetAddress()).isEqualTo(LISTENING);
    }

    @Test
    void closingTheSocketEndsTheAttempt() {
        assertThatThrownBy(() -> dial(host -> {
                    if (lookups.incrementAndGet() == 2) {
                        try {
                            close();
                        } catch (IOException failed) {
                            throw new AssertionError(failed);
                        }
                    }
                    return new InetAddress[] {SILENT};
                }))
                .isInstanceOf(ClosedChannelException.class);
    }
}

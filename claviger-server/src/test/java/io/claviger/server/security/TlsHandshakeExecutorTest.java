package io.claviger.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the order of TLS handshakes. */
class TlsHandshakeExecutorTest {
    private static EmbeddedChannel connection(String digits) {
        return new EmbeddedChannel() {
            @Override
            public SocketAddress remoteAddress() {
                return new InetSocketAddress(digits, 1);
            }
        };
    }

    @Test
    void addressesTakeTurns_andClosedConnectionsHaveNone() throws InterruptedException {
        try (TlsHandshakeExecutor handshakes = new TlsHandshakeExecutor()) {
            BlockingQueue<String> done = new LinkedBlockingQueue<>();
            CountDownLatch allThere = new CountDownLatch(1);
            EmbeddedChannel crowd = connection("192.0.2.1");
            EmbeddedChannel gone = connection("192.0.2.1");
            handshakes.of(crowd).execute(() -> awaitUninterruptibly(allThere));
            handshakes.of(gone).execute(() -> done.add("gone"));
            for (int i = 1; i <= 3; i++) {
                String step = "crowd " + i;
                handshakes.of(crowd).execute(() -> done.add(step));
            }
            handshakes.of(connection("192.0.2.2")).execute(() -> done.add("other"));
            gone.close();
            allThere.countDown();
            assertThat(List.of(take(done), take(done), take(done), take(done)))
                    .containsExactly("other", "crowd 1", "crowd 2", "crowd 3");
        }
    }

    private static String take(BlockingQueue<String> done) throws InterruptedException {
        return String.valueOf(done.poll(10, TimeUnit.SECONDS));
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

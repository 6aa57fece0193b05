package io.claviger.server.text;

import static io.claviger.fixtures.Await.await;
import static io.claviger.server.text.TextClients.holder;
import static io.claviger.server.text.TextClients.isFree;
import static io.claviger.server.text.TextClients.lockCount;
import static io.claviger.server.text.TextClients.session;
import static io.claviger.server.text.TextClients.stats;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests leases, wait times, slow readers, and many clients. {@link WaitingLinesTest} has the exact end of a wait. */
class TextLimitsE2eTest {
    private static final int WANTED_IDLE = 10_000;

    private final TestServer server =
            TestServer.builder().maxConnections(2 * WANTED_IDLE + 100).start();

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void L5_aWaitEndsNotBeforeItsTimeAndLeavesNothing() {
        try (RawSocket holder = holder(server, "a");
                RawSocket waiter = new RawSocket(server.text())) {
            long start = System.nanoTime();
            assertThat(waiter.send("lock,name:a,wait:0.3\n").rest()).isEqualTo("not-granted\n");
            assertThat(elapsedMillis(start)).isGreaterThanOrEqualTo(290L);
            assertThat(holder.ask("release")).isEqualTo("released");
        }
        assertThat(lockCount(server)).isZero();
    }

    @Test
    void L5_aShortWaitOfASessionEndsBeforeAnEarlierLongOne() {
        try (RawSocket holder = holder(server, "a");
                RawSocket session = session(server)) {
            session.send("lock,name:a,wait:600,id:1\nlock,name:a,wait:0.1,id:2\n");
            assertThat(session.line()).isEqualTo("not-granted,id:2");
            assertThat(holder.ask("release")).isEqualTo("released");
            assertThat(session.line()).startsWith("ok,id:1,");
        }
    }

    @Test
    void S6_aLeaseEndsNotBeforeItsTimeAndClosesTheConnection() {
        try (TestServer text = TestServer.builder().manualClock().start();
                RawSocket holder = new RawSocket(text.text())) {
            assertThat(holder.ask("lock,name:a,lease:1")).isEqualTo("ok");
            text.advance(Duration.ofMillis(999));
            assertThat(isFree(text, "a")).isFalse();
            text.advance(Duration.ofMillis(101));
            assertThat(holder.rest()).isEmpty();
            assertThat(isFree(text, "a")).isTrue();
        }
    }

    @Test
    void aLostLeaseIsToldWithInfo() {
        try (RawSocket holder = new RawSocket(server.text())) {
            String granted = holder.ask("lock,name:a,lease:0.1,info:1");
            String token = granted.replaceAll("ok,token:(\\d+),.*", "$1");
            assertThat(holder.rest()).isEqualTo("lost,name:a,token:" + token + ",reason:expired\n");
        }
    }

    @Test
    void S6_keepaliveRenewsALease() {
        try (TestServer text = TestServer.builder().manualClock().start();
                RawSocket holder = new RawSocket(text.text())) {
            assertThat(holder.ask("lock,name:a,lease:0.6")).isEqualTo("ok");
            for (int i = 0; i < 5; i++) {
                text.advance(Duration.ofMillis(500));
                assertThat(holder.ask(".keepalive")).isEqualTo("alive");
            }
            assertThat(isFree(text, "a")).isFalse();
            text.advance(Duration.ofMillis(700));
            assertThat(holder.rest()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"'', 10", "',lease:5', 5", "',lease:20', 20"})
    void S6_refreshRestartsALease(String length, int seconds) {
        try (TestServer text = TestServer.builder().manualClock().start();
                RawSocket session = session(text)) {
            String granted = session.ask("lock,name:a,lease:10,id:1");
            String key = granted.substring(granted.indexOf(",key:") + 5);
            text.advance(Duration.ofSeconds(9));
            assertThat(session.ask("refresh,key:" + key + length + ",id:2")).isEqualTo("refreshed,id:2");
            text.advance(Duration.ofSeconds(seconds - 1));
            assertThat(isFree(text, "a")).isFalse();
        }
    }

    @Test
    void L1_anExpiredLeaseLetsTheNextOneIn() {
        try (RawSocket session = session(server);
                RawSocket waiter = new RawSocket(server.text())) {
            String granted = session.ask("lock,name:a,lease:30,id:1");
            String token = granted.replaceAll(".*,token:(\\d+),.*", "$1");
            String key = granted.substring(granted.indexOf(",key:") + 5);
            assertThat(session.ask("refresh,key:" + key + ",id:2")).isEqualTo("refreshed,id:2");
            assertThat(session.ask("refresh,key:" + key + ",lease:0.2,id:3")).isEqualTo("refreshed,id:3");
            assertThat(waiter.ask("lock,name:a,wait:30")).isEqualTo("ok");
            assertThat(session.line()).isEqualTo("lost,name:a,token:" + token + ",reason:expired");
            assertThat(session.ask("release,key:" + key + ",id:4")).isEqualTo("err,not held,id:4");
        }
    }

    @Test
    @Tag("full") // waits for the time limit
    void aClientThatDoesNotReadIsDroppedAndLosesItsLock() throws IOException {
        try (SocketChannel slow = SocketChannel.open(server.text())) {
            slow.write(ByteBuffer.wrap("lock,name:slow\n".getBytes(java.nio.charset.StandardCharsets.US_ASCII)));
            await("the grant").until(() -> !isFree(server, "slow"));
            slow.configureBlocking(false);
            byte[] lines = "x\n".repeat(32_000).getBytes(java.nio.charset.StandardCharsets.US_ASCII);
            long start = System.nanoTime();
            long sent = 0;
            try {
                while (!isFree(server, "slow") && elapsedMillis(start) < 30_000) {
                    sent += slow.write(ByteBuffer.wrap(lines));
                }
            } catch (IOException dropped) {
                // The server closes the connection, as expected.
            }
            assertThat(isFree(server, "slow")).isTrue();
            assertThat(sent).isLessThan(64L * 1024 * 1024);
        }
    }

    /**
     * Opens as many connections as the limit of open files allows, up to the wanted number. Each connection uses two
     * files, because both sides are in this process.
     */
    @Test
    void manyIdleConnectionsDisturbNobody() throws IOException {
        UnixOperatingSystemMXBean system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        long free = system.getMaxFileDescriptorCount() - system.getOpenFileDescriptorCount() - 500;
        int count = (int) Math.min(WANTED_IDLE, free / 2);
        if (count < WANTED_IDLE) {
            System.out.println("Idle connections scaled down to " + count + " by the limit of open files");
        }
        List<SocketChannel> idle = new ArrayList<>();
        try {
            InetSocketAddress address = server.text();
            for (int i = 0; i < count; i++) {
                idle.add(SocketChannel.open(address));
            }
            try (RawSocket wire = holder(server, "busy")) {
                assertThat(wire.ask(".keepalive")).isEqualTo("alive");
            }
            assertThat(stats(server)).contains("\"lock_acquired_count\": 1,");
        } finally {
            for (SocketChannel channel : idle) {
                channel.close();
            }
        }
    }

    private static long elapsedMillis(long startNanos) {
        return (System.nanoTime() - startNanos) / 1_000_000;
    }
}

package io.claviger.server.text;

import static io.claviger.fixtures.Await.await;
import static io.claviger.server.text.TextClients.holder;
import static io.claviger.server.text.TextClients.isFree;
import static io.claviger.server.text.TextClients.lockCount;
import static io.claviger.server.text.TextClients.session;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the optional parameters of a lock line, which the original protocol does not have, and the limits of
 * connections.
 */
class TextAdditionsTest {
    private static final String TOKEN_AND_KEY = "ok,token:\\d+,key:[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";

    private final TestServer server = TestServer.start();

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void S4_aHolderWhoseGrantIsReleasedByAnotherIsToldAndDisconnected() {
        try (RawSocket holder = new RawSocket(server.text());
                RawSocket other = new RawSocket(server.text())) {
            String granted = holder.send("lock,name:a,info:1\n").line();
            String key = granted.substring(granted.indexOf("key:"));
            other.send(".session\nrelease,name:a," + key + ",id:1\n");
            assertThat(other.line()).isEqualTo("session");
            assertThat(other.line()).isEqualTo("released,id:1");
            assertThat(holder.rest()).matches("lost,name:a,token:\\d+,reason:released\n");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "wait:-1, wait",
        "wait:1e3, wait",
        "wait:, wait",
        "wait, wait",
        "wait:.5, wait",
        "wait:5., wait",
        "wait:1.2345, wait",
        "wait:+1, wait",
        "wait:99999999999999999999, wait",
        "wait:٣, wait",
        "lease:x, lease",
        "lease:3153600000.001, lease",
        "size:0, size",
        "size:1.0, size",
        "size:2147483648, size",
        "permits:0, permits",
        "permits:2, permits",
        "half-close:no, half-close",
        "info:2, info",
    })
    void refusesABadValue(String param, String key) {
        try (RawSocket wire = new RawSocket(server.text())) {
            assertThat(wire.send("lock,name:a," + param + "\n").rest()).isEqualTo("err,invalid " + key + "\n");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "wait:0",
                "wait:0.001",
                "wait:007.5",
                "lease:3153600000",
                "lease:0",
                "size:1",
                "permits:1",
                "size:2147483647,permits:2147483647",
                "half-close:keep",
                "half-close:release",
                "info:0"
            })
    void takesAGoodValue(String params) {
        try (RawSocket wire = new RawSocket(server.text())) {
            assertThat(wire.send("lock,name:a," + params + "\nrelease\n").rest())
                    .isEqualTo("ok\nreleased\n");
        }
    }

    @Test
    void S3_infoTellsTokenAndKeyAndTokensGrow() {
        long last = 0;
        for (int i = 0; i < 5; i++) {
            try (RawSocket wire = new RawSocket(server.text())) {
                String response = wire.ask("lock,name:a,info:1");
                assertThat(response).matches(TOKEN_AND_KEY);
                long token = Long.parseLong(response.replaceAll("ok,token:(\\d+),.*", "$1"));
                assertThat(token).isGreaterThan(last);
                last = token;
                assertThat(wire.ask("release")).isEqualTo("released");
            }
        }
    }

    @Test
    void S10_permitsAreExactAndAnotherSizeIsRefused() {
        try (RawSocket one = new RawSocket(server.text());
                RawSocket two = new RawSocket(server.text());
                RawSocket three = new RawSocket(server.text());
                RawSocket four = new RawSocket(server.text())) {
            assertThat(one.ask("lock,name:s,size:3,permits:2")).isEqualTo("ok");
            assertThat(two.send("lock,name:s,size:3,permits:2\n").rest()).isEqualTo("not-granted\n");
            assertThat(three.ask("lock,name:s,size:3")).isEqualTo("ok");
            assertThat(four.send("lock,name:s\n").rest()).isEqualTo("err,lock size mismatch\n");
        }
    }

    @Test
    void L2_waitersAreServedInOrderAcrossConnections() {
        RawSocket holder = holder(server, "q");
        RawSocket[] waiters = new RawSocket[20];
        try (RawSocket watch = session(server)) {
            for (int i = 0; i < waiters.length; i++) {
                waiters[i] = new RawSocket(server.text());
                waiters[i].send("lock,name:q,wait:30\n");
                // The server's only thread reads the waiter's line before the line of this later request.
                assertThat(watch.ask(".ping,id:1")).isEqualTo("pong,id:1");
            }
        }
        RawSocket current = holder;
        for (RawSocket next : waiters) {
            assertThat(current.ask("release")).isEqualTo("released");
            assertThat(next.line()).isEqualTo("ok");
            current.close();
            current = next;
        }
        current.close();
    }

    @Test
    void linesSentWhileWaitingAreAnsweredAfterTheGrant() {
        try (RawSocket holder = holder(server, "w");
                RawSocket waiter = new RawSocket(server.text())) {
            waiter.send("lock,name:w,wait:30\n.keepalive\n.ping\nrelease\n");
            roundTripAfter(waiter);
            assertThat(holder.ask("release")).isEqualTo("released");
            assertThat(waiter.rest()).isEqualTo("ok\nalive\nbad-action\nreleased\n");
        }
        assertThat(isFree(server, "w")).isTrue();
    }

    @Test
    void tooMuchSentWhileWaitingIsABadRequest() {
        try (RawSocket holder = holder(server, "w");
                RawSocket waiter = new RawSocket(server.text())) {
            waiter.send("lock,name:w,wait:30\n" + ".keepalive\n".repeat(7_000));
            assertThat(waiter.rest()).isEqualTo("bad-request\n");
            assertThat(holder.ask("release")).isEqualTo("released");
        }
        assertThat(isFree(server, "w")).isTrue();
    }

    @Test
    void S9_aWaiterThatDisconnectsIsNeverGranted() {
        try (RawSocket holder = holder(server, "d")) {
            RawSocket closed = new RawSocket(server.text()).send("lock,name:d,wait:30\n");
            RawSocket reset = new RawSocket(server.text()).send("lock,name:d,wait:30\n");
            RawSocket halfClosed =
                    new RawSocket(server.text()).send("lock,name:d,wait:30\n").halfClose();
            assertThat(halfClosed.rest()).isEqualTo("not-granted\n");
            closed.close();
            reset.reset();
            halfClosed.close();
            assertThat(holder.ask("release")).isEqualTo("released");
            await().until(() -> isFree(server, "d"));
            assertThat(lockCount(server)).isZero();
        }
    }

    @Test
    void halfCloseKeepHoldsAndWaitsOn() {
        try (RawSocket holder = new RawSocket(server.text());
                RawSocket waiter = new RawSocket(server.text())) {
            assertThat(holder.send("lock,name:k,half-close:keep\n").halfClose().line())
                    .isEqualTo("ok");
            assertThat(isFree(server, "k")).isFalse();
            waiter.send("lock,name:k,wait:30,half-close:keep\nrelease\n").halfClose();
            roundTripAfter(waiter);
            holder.reset();
            assertThat(waiter.rest()).isEqualTo("ok\nreleased\n");
        }
        assertThat(isFree(server, "k")).isTrue();
    }

    @Test
    void moreConnectionsThanTheLimitAreRefusedInWords() {
        try (TestServer small = TestServer.builder().maxConnections(2).start();
                RawSocket one = holder(small, "a");
                RawSocket two = holder(small, "b");
                RawSocket three = new RawSocket(small.text())) {
            assertThat(three.rest()).isEqualTo("err,too many connections\n");
            assertThat(one.ask(".keepalive")).isEqualTo("alive");
            assertThat(two.send("release\n").rest()).isEqualTo("released\n");
            two.hangUp();
            three.hangUp();
            await("a place").until(() -> {
                try (RawSocket again = new RawSocket(small.text())) {
                    return again.send(".ping\n").rest().equals("pong\n");
                }
            });
        }
    }

    @Test
    void shutdownIsAcceptedFromLoopbackIfAllowed() {
        try (TestServer open = TestServer.builder()
                        .config(config -> config.allowShutdown(true))
                        .start();
                RawSocket holder = holder(open, "a");
                RawSocket asker = new RawSocket(open.text())) {
            assertThat(asker.send(".server-shutdown\n").rest()).isEqualTo("shutting-down\n");
            assertThat(holder.rest()).isEmpty();
            open.server().terminated().toCompletableFuture().join();
        }
    }

    /**
     * Waits until the server has read the waiter's line. That is the case when its only thread has answered a later
     * request.
     */
    private void roundTripAfter(RawSocket waiter) {
        assertThat(waiter.socket().isConnected()).isTrue();
        assertThat(isFree(server, "someone-else")).isTrue();
    }
}

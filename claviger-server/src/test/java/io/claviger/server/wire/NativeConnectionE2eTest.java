package io.claviger.server.wire;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.Seed;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.io.UncheckedIOException;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the native protocol over sockets. */
class NativeConnectionE2eTest {
    private static final long TTL = 10_000_000_000L;

    private static Command acquire(String name, long key) {
        return new Command.Acquire(Origin.NONE, name, new OwnerKey(5, key), 1, 1, 0, Command.Waiting.QUEUE);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void L3_aBrokenConnectionFreesAtOnce(int eventLoops) {
        try (TestServer server = TestServer.builder()
                        .config(config -> config.eventLoops(eventLoops))
                        .start();
                TestConnection two = TestConnection.open(server.text(), 0)) {
            TestConnection one = TestConnection.open(server.text(), 0);
            assertThat(one.apply(acquire("a", 1))).isInstanceOf(Event.Granted.class);
            assertThat(two.apply(acquire("a", 2))).isInstanceOf(Event.Queued.class);
            one.close();
            assertThat(((Response.EngineEvent) two.next()).event()).isInstanceOf(Event.Granted.class);
        }
    }

    @Test
    void passwordsAreAskedForAndTheirLimitsHold() {
        Security security = Security.builder().password("right").build();
        try (TestServer server = TestServer.builder().security(security).start()) {
            for (String wrong : new String[] {"", "wrong"}) {
                try (TestConnection guesser = new TestConnection(server.text())) {
                    guesser.send(new Request.Open(wrong, TTL, ""));
                    assertThat(guesser.next())
                            .isInstanceOfSatisfying(
                                    Response.Closed.class,
                                    closed -> assertThat(closed.refused()).isTrue());
                }
            }
            try (TestConnection admin = TestConnection.administer(server.text(), "right")) {
                assertThat(admin.status().sessions()).isZero();
            }
            try (TestConnection large = new TestConnection(server.text())) {
                large.send(new Request.Open("p".repeat(NativeProtocol.MAX_FIRST_FRAME_BYTES), TTL, ""));
                assertThat(large.next()).isInstanceOf(Response.Closed.class);
            }
        }
    }

    @Test
    @ExtendWith(Seed.class)
    void rubbishEndsItsConnectionOnly() {
        Random random = new Random(Seed.VALUE);
        try (TestServer server = TestServer.start();
                TestConnection honest = TestConnection.open(server.text(), TTL)) {
            for (int i = 0; i < 50; i++) {
                byte[] rubbish = new byte[1 + random.nextInt(200)];
                random.nextBytes(rubbish);
                // Makes the length of the frame valid, so that the server reads the rest.
                rubbish[0] = 0;
                try (TestConnection hostile = TestConnection.open(server.text(), 0)) {
                    hostile.write(rubbish);
                } catch (UncheckedIOException reset) {
                    assertThat(reset).hasMessageNotContaining("timed out");
                }
            }
            assertThat(honest.apply(acquire("a", 1))).isInstanceOf(Event.Granted.class);
            try (TestConnection admin = TestConnection.administer(server.text(), "")) {
                await().until(() -> admin.status().sessions() == 1);
            }
        }
    }

    @Test
    @Tag("full")
    void aServerWithoutTheNativeProtocolTakesItForText() {
        try (TestServer server = TestServer.builder()
                        .config(config -> config.nativeProtocol(false))
                        .start();
                TestConnection client = new TestConnection(server.text())) {
            client.write(new byte[] {'\n'});
            assertThatThrownBy(client::next).isInstanceOf(RuntimeException.class);
        }
    }
}

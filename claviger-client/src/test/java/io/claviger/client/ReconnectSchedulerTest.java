package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.ServerAddress;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.test.VirtualTime;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a client tries its servers while all of them are down. */
class ReconnectSchedulerTest {
    private static final long SECOND_NANOS = 1_000_000_000L;

    private final VirtualTime time = new VirtualTime();
    private final Map<ServerAddress, List<Long>> attempts = new HashMap<>();

    /** A dead leader in the list must not delay the way to the new one. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3, 7})
    void L7_eachServerIsTriedAboutOnceASecond(int count) {
        List<ServerAddress> servers = IntStream.rangeClosed(1, count)
                .mapToObj(port -> new ServerAddress("localhost", port))
                .toList();
        RemoteConfig config = RemoteConfig.builder().servers(servers).lazy(true).build();
        new RemoteBackend(config.settings(), time, new Down(Integer.MAX_VALUE)).open();
        time.advance(Duration.ofSeconds(20));

        assertThat(attempts).containsOnlyKeys(servers);
        for (List<Long> times : attempts.values()) {
            assertThat(times).hasSizeBetween(20, 50);
            for (int i = 1; i < times.size(); i++) {
                assertThat(times.get(i) - times.get(i - 1)).isLessThan(SECOND_NANOS + SECOND_NANOS / 100);
            }
        }
    }

    @Test
    void aLastAttemptThatIsCutShortKeepsTheReasonOfTheOneBefore() {
        CompletableFuture<Void> opened =
                new RemoteBackend(RemoteConfig.builder().build().settings(), time, new Down(1)).open();
        time.advance(Duration.ofSeconds(20));

        assertThat(opened).isCompletedExceptionally();
        assertThat(catchThrowable(opened::join).getCause())
                .hasMessage("no server could be reached: connection refused")
                .extracting(ConnectFailure::of)
                .isEqualTo(ConnectFailure.CONNECTION_REFUSED);
    }

    /** Fails a number of connections to each server after a microsecond. Later ones are never accepted. */
    private final class Down implements Connector, Connector.Stream {
        private final int refusals;

        Down(int refusals) {
            this.refusals = refusals;
        }

        @Override
        public Stream open(ServerAddress server, Listener listener) {
            attempts.computeIfAbsent(server, first -> new ArrayList<>()).add(time.nanoTime());
            if (attempts.get(server).size() <= refusals) {
                Ending refused = new Ending(false, "connection refused", ConnectFailure.CONNECTION_REFUSED);
                time.schedule(() -> listener.ended(refused), 1_000);
            }
            return this;
        }

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public boolean isOnLoop() {
            return true;
        }

        @Override
        public boolean isConnecting() {
            return true;
        }

        @Override
        public void send(ByteBuffer frame) {}

        @Override
        public void end() {}

        @Override
        public void close() {}
    }
}

package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.kv.Value;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import io.claviger.wire.Request;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CallSizeLimitTest {
    private static final long SECOND = 1_000_000_000L;

    private static List<Request.Apply> write(int bytes) {
        Bytes value = Bytes.copyOf(new byte[bytes]);
        return List.of(new Request.Apply(1, new Command.PutRecord(Origin.NONE, "k", value, 0, 0, Optional.empty())));
    }

    @Test
    void P15_onlyFullAndQuickCallsRaiseTheLimit() {
        CallSizeLimit limit = new CallSizeLimit();
        assertThat(limit.bytes()).isEqualTo(1024 * 1024);

        limit.resume(15 * SECOND);
        limit.record(write(100), SECOND);
        limit.record(write(60_000), 2 * SECOND);
        assertThat(limit.bytes()).isEqualTo(16 * 1024);

        limit.record(write(60_000), SECOND);
        assertThat(limit.bytes()).isEqualTo(32 * 1024);

        for (int call = 0; call < 10; call++) {
            limit.record(write(limit.bytes()), SECOND);
        }
        assertThat(limit.bytes()).isEqualTo(1024 * 1024);
    }

    @Test
    void P15_largeWritesAreSentAgainInSmallerCalls() {
        TestPostgres server = TestPostgres.shared();
        String schema = server.install();
        try (FaultProxy proxy = FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
                LockClient client = TestPostgres.config(
                                "postgresql://test@127.0.0.1:" + proxy.address().getPort() + "/postgres", schema)
                        .build()
                        .connect()) {
            proxy.hold(Direction.TO_SERVER);
            CompletableFuture<?>[] writes = IntStream.range(0, 16)
                    .mapToObj(number -> client.keyValues().putAsync("k" + number, Value.bytes(new byte[60_000])))
                    .toArray(CompletableFuture<?>[]::new);
            proxy.cut(FaultProxy.Ending.RST);
            proxy.heal();
            CompletableFuture.allOf(writes).join();
        }
        assertThat(server.sql("SELECT count(*) FROM " + schema + ".record")).isEqualTo("16");
        // Even if the limit doubles each time, the calls have only 1, 1, 2, 3, 5 and 4 records.
        String commits = server.sql("SELECT count(DISTINCT xmin::text) FROM " + schema + ".record");
        assertThat(Integer.parseInt(commits)).isGreaterThanOrEqualTo(6);
    }
}

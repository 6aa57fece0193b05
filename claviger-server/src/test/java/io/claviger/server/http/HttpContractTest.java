package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Capability;
import io.claviger.LockClient;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Urgency;
import io.claviger.fixtures.server.TestServer;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.CountingExecutor;
import io.claviger.testkit.LockClientContract;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;

/** Runs the contract over the HTTP API, on real sockets and in virtual time. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HttpContractTest extends LockClientContract {
    /** No test waits for so many leases that its place in the queue would end (H3). */
    private static final Duration LEASE = Duration.ofSeconds(4);

    private static final Duration STEP = LEASE.dividedBy(20);

    private TestServer server;

    @BeforeAll
    void start() {
        server = TestServer.builder().withoutText().http().manualClock().start();
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @Override
    protected ContractBackend openBackend() {
        return new Space();
    }

    private final class Space implements ContractBackend {
        private final VirtualTime time = new VirtualTime();
        private final CountingExecutor executor = new CountingExecutor();
        private final List<HttpBackend> clients = new CopyOnWriteArrayList<>();

        @Override
        public LockClient open() {
            HttpBackend client = new HttpBackend(server, time, executor);
            clients.add(client);
            return LockClient.over(client);
        }

        @Override
        public Set<Capability> capabilities() {
            return HttpBackend.CAPABILITIES;
        }

        @Override
        public Duration lease() {
            return LEASE;
        }

        @Override
        public Duration patience() {
            return Duration.ofSeconds(40);
        }

        @Override
        public void advance(Duration by) {
            for (Duration left = by; !left.isZero() && !left.isNegative(); left = left.minus(STEP)) {
                Duration step = left.compareTo(STEP) < 0 ? left : STEP;
                time.advance(step);
                await("the listeners").until(executor::isIdle);
                server.advance(step);
                settle();
            }
        }

        @Override
        public void revoke(String name) {
            server.submit(new Command.Revoke(name, Optional.empty(), Urgency.WHEN_SAFE));
        }

        /** Waits for a round in which all clients agree with the server, and none has begun or ended a call. */
        @Override
        public void settle() {
            await("the clients to agree with the server").until(() -> {
                long before = activity();
                return executor.isIdle()
                        && clients.stream().allMatch(HttpBackend::isSettled)
                        && executor.isIdle()
                        && activity() == before;
            });
        }

        private long activity() {
            return clients.stream().mapToLong(HttpBackend::activity).sum();
        }

        @Override
        public void close() {
            assertThat(clients).flatMap(HttpBackend::failures).isEmpty();
        }
    }
}

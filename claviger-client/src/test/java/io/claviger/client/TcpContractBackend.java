package io.claviger.client;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.client.RemoteAdmin.Grants;
import io.claviger.client.RemoteAdmin.Urgency;
import io.claviger.fixtures.server.TestServer;
import io.claviger.spi.AcquireRequest;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.CountingExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** The locks of a running server, used over real sockets by the clients that a test opens. */
final class TcpContractBackend implements ContractBackend {
    /** A grant that crosses a withdrawal needs three round trips: the grant arrives, the client releases it, and the server answers. */
    private static final int SWEEPS = 3;

    private final TestServer server;
    private final Supplier<RemoteConfig.Builder> config;
    private final CountingExecutor executor = new CountingExecutor();
    private final List<RemoteBackend> clients = new CopyOnWriteArrayList<>();

    /**
     * Creates the backend.
     *
     * @param config how clients connect to the server
     */
    TcpContractBackend(TestServer server, Supplier<RemoteConfig.Builder> config) {
        this.server = server;
        this.config = config;
    }

    @Override
    public LockClient open() {
        RemoteBackend client = config.get()
                .connectTimeout(patience())
                .executor(executor)
                .build()
                .connectBackend();
        clients.add(client);
        return LockClient.over(client);
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.allOf(Capability.class);
    }

    /** Returns a long lease, since no test here waits for its end, and a pause of the machine must not end it. */
    @Override
    public Duration lease() {
        return Duration.ofMinutes(1);
    }

    /** Returns more than a session's time to live. If a pause interrupts {@code close}, the session must expire. */
    @Override
    public Duration patience() {
        return ClientConfigs.CONNECT_TIMEOUT;
    }

    @Override
    public void revoke(String name) {
        try (RemoteAdmin admin = ClientConfigs.administer(server, config.get())) {
            admin.unlock(name, Grants.all(), Urgency.WHEN_SAFE);
        }
    }

    @Override
    public void settle() {
        for (int i = 0; i < SWEEPS; i++) {
            clients.forEach(this::roundTrip);
            await("the listeners").until(executor::isIdle);
        }
    }

    /** Waits for an answer. Client and server keep the order, so all earlier requests and notices have arrived by then. */
    private void roundTrip(RemoteBackend client) {
        if (client.claims().isClosed()) {
            return;
        }
        try {
            Optional<Lease> lease = client.acquire(new AcquireRequest(
                            "settle/" + UUID.randomUUID(), 1, 1, LockOptions.DEFAULT, Optional.of(Duration.ZERO)))
                    .get(patience().toNanos(), TimeUnit.NANOSECONDS);
            lease.ifPresent(Lease::close);
        } catch (InterruptedException | ExecutionException | TimeoutException failed) {
            throw new AssertionError("no round trip", failed);
        }
    }

    /** Checks that no locks are left. All locks end with their sessions, and clients do not keep lost or released leases. */
    @Override
    public void close() {
        assertNoLocksRemain(server, config.get());
    }

    static void assertNoLocksRemain(TestServer server, RemoteConfig.Builder config) {
        try (RemoteAdmin admin = ClientConfigs.administer(server, config)) {
            await().atMost(ClientConfigs.CONNECT_TIMEOUT).untilAsserted(() -> {
                List<RemoteAdmin.Lock> locks = new ArrayList<>();
                admin.forEachLock("", locks::add);
                assertThat(locks).as("holders and waiters").isEmpty();
            });
        }
    }
}

package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.client.RemoteAdmin.Grants;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Urgency;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A real server on a free port, with methods for administrators. */
final class RunningServer implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(40);

    private final TestServer server;
    private final RemoteConfig administrator;

    /** Starts a server without passwords or certificates. */
    RunningServer() {
        this(Security.none(), RemoteConfig.builder());
    }

    /**
     * Starts a server.
     *
     * @param security the server's security settings
     * @param administrator how an administrator connects to it
     */
    RunningServer(Security security, RemoteConfig.Builder administrator) {
        server = TestServer.builder().security(security).start();
        this.administrator = administrator
                .servers(List.of(address(socket())))
                .connectTimeout(PATIENCE)
                .build();
    }

    InetSocketAddress socket() {
        return server.text();
    }

    static ServerAddress address(InetSocketAddress socket) {
        return new ServerAddress("localhost", socket.getPort());
    }

    /** Revokes the grants of a name. */
    void revoke(String name) {
        try (RemoteAdmin admin = administrator.connectAdmin()) {
            admin.unlock(name, Grants.all(), Urgency.WHEN_SAFE);
        }
    }

    /** Waits until there are no holders and no waiters. */
    void awaitNoLocks() {
        awaitLocks("", List::isEmpty, "no holders and no waiters");
    }

    /** Waits until a number of requests wait for a lock. */
    void awaitWaiters(String name, int count) {
        awaitLocks(name, locks -> locks.get(0).waiting() == count, count + " waiters");
    }

    private void awaitLocks(String prefix, Predicate<List<? extends Lock>> expected, String description) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        List<Lock> locks = new ArrayList<>();
        try (RemoteAdmin admin = administrator.connectAdmin()) {
            do {
                locks.clear();
                admin.forEachLock(prefix, locks::add);
            } while (!expected.test(locks) && System.nanoTime() - deadline < 0);
        }
        assertThat(locks).matches(expected, description);
    }

    @Override
    public void close() {
        server.close();
    }
}

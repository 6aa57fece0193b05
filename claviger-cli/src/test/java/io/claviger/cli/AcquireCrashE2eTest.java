package io.claviger.cli;

import static io.claviger.cli.HandleCommands.LOCK;
import static io.claviger.cli.HandleCommands.SILENT;
import static io.claviger.cli.HandleCommands.assertFails;
import static io.claviger.cli.HandleCommands.token;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.client.RemoteAdmin;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills {@code claviger acquire}, and the leader that it waits at. */
@Tag("full")
class AcquireCrashE2eTest {
    @TempDir
    private Path folder;

    private static Program waiter(TestServer server, HandleCommands commands) {
        Program waiter = CliPrograms.start(
                "claviger", commands.environment(), "acquire", "--lease=30m", "--handle=" + commands.file(), LOCK);
        await("it is queued").atMost(Program.TIMEOUT).until(() -> server.waiters(LOCK) == 1);
        return waiter;
    }

    @Test
    void D3_aKilledWaiterLeavesTheQueue_andNeverGetsItsLease() throws Exception {
        try (TestServer server = TestServer.builder().manualClock().start()) {
            HandleCommands holder = new HandleCommands(server.url(), folder.resolve("first.lock"));
            HandleCommands killed = holder.other("second.lock");
            holder.held();

            Program waiter = waiter(server, killed);
            assertFails(killed.acquire(), 2, "is in use by another claviger acquire");
            assertThat(waiter.signal("KILL").status()).isEqualTo(137);
            assertThat(killed.release()).isEqualTo(SILENT);
            assertThat(server.waiters(LOCK)).isZero();

            waiter(server, killed).signal("KILL").await();
            await("the waiter has expired").until(() -> {
                // A renewal of its last request may still be under way.
                server.advance(Duration.ofSeconds(45));
                return server.waiters(LOCK) == 0;
            });

            waiter(server, killed).signal("KILL").await();
            holder.release();
            server.advance(Duration.ofSeconds(10));
            assertThat(server.lock(LOCK)).isEmpty();
            killed.held("--no-wait");
        }
    }

    @Test
    void D1_theHolderAndTheOrderOfWaitersSurviveTheKillOfTheLeader() throws Exception {
        try (TestCluster cluster = TestCluster.of(3, folder);
                Program leader = ClusterCommands.serve(cluster, "a", cluster.directory("a"))) {
            cluster.start("b", "c");
            ClusterCommands.makeLeader(cluster, "a");
            HandleCommands holder = new HandleCommands(cluster.url(), folder.resolve("first.lock"));
            HandleCommands second = new HandleCommands(cluster.url("b"), folder.resolve("second.lock"));
            long token = holder.held();
            InProcessCli next;
            InProcessCli last;
            try (RemoteAdmin admin = ClusterCommands.administer(cluster)) {
                next = second.startAcquire();
                await("it is queued")
                        .until(() -> admin.lock(LOCK).orElseThrow().lock().waiting() == 1);
                last = holder.other("third.lock").startAcquire();
                await("it is queued")
                        .until(() -> admin.lock(LOCK).orElseThrow().lock().waiting() == 2);
            }

            assertThat(leader.signal("KILL").status()).isEqualTo(137);

            assertThat(token(holder.renew("1h"))).isEqualTo(token);
            assertThat(holder.release().status()).isZero();
            assertThat(token(next.result())).isGreaterThan(token);
            assertThat(last.running()).isTrue();
            assertThat(second.release().status()).isZero();
            assertThat(token(last.result())).isGreaterThan(token(next.result()));
        }
    }
}

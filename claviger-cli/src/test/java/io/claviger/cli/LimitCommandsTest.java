package io.claviger.cli;

import static io.claviger.cli.HandleCommands.LOCK;
import static io.claviger.cli.HandleCommands.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.process.Signals;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.Await;
import io.claviger.fixtures.Program.Result;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --limit}, and how the commands show a limit. */
class LimitCommandsTest {
    private final TestServer server = TestServer.builder().manualClock().start();
    private final LockClient client = LockClient.connect(server.url());
    private HandleCommands commands;

    @BeforeEach
    void nameFile(@TempDir Path folder) {
        commands = new HandleCommands(server.url(), folder.resolve("first.lock"));
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    private Result run(String line) throws Exception {
        return commands.start(line.split(" ", -1)).result();
    }

    private void take(int holders, int limit) {
        DistributedLock lock = client.limit(LOCK, limit);
        assertThat(Stream.generate(lock::acquireAsync).limit(holders).toList().stream()
                        .map(CompletableFuture::join))
                .allMatch(Lease::isValid);
    }

    @Test
    void S21_runHoldAndAcquireShareALimitWithTheLibrary() throws Exception {
        take(1, 3);
        commands.held("--limit=3");
        assertThat(run("run --limit 3 --no-wait deploy -- true").status()).isZero();
        InProcessCli hold = commands.start("hold", "--limit=3", LOCK);
        hold.awaitOut("held");

        assertFails(run("run --limit 3 --no-wait deploy -- true"), 123, "deploy is taken");
        assertThat(client.limit(LOCK, 3).tryAcquire()).isEqualTo(Optional.empty());

        hold.signal(Signals.Kind.TERM);
        assertThat(hold.status()).isZero();
        assertThat(run("run --limit 6 --no-wait deploy -- true").status()).isZero();
    }

    @Test
    void listingsCountHolders_andShowBothLimitsOfARollout() throws Exception {
        take(1, 10);
        assertThat(run("ls").out()).contains("(1 of 10 holders)");
        assertThat(run("why deploy").out()).startsWith("deploy has 1 of 10 holders.\n");

        take(2, 10);
        assertThat(run("ls").out()).contains(" 3 of 10 holders ");
        assertThat(run("why deploy").out()).startsWith("deploy has 3 of 10 holders:\n");

        take(9, 20);
        String rollout = "12 of 20 holders, limits 10 and 20";
        assertThat(run("ls").out()).contains(rollout);
        assertThat(run("why deploy").out()).contains(rollout, " with limit 10, ", " with limit 20, ");
        assertThat(run("show deploy").out()).contains(rollout).doesNotContain("permit");
        assertThat(run("show --json deploy").out()).contains("\"capacity\":2147483646", "\"permits\":214748364");
    }

    @Test
    void aBusyLimitIsNoDeadlock_andItsJsonHasTheLimits() throws Exception {
        take(2, 2);
        CompletableFuture<Lease> waiter = client.limit(LOCK, 3).acquireAsync();
        Await.await().until(() -> server.lock(LOCK).orElseThrow().waiting() == 1);

        assertThat(run("why deploy").out()).contains("1 client waits").doesNotContain("deadlock");
        assertThat(run("why --json deploy").out())
                .contains("\"suspected_cycle\":[]", "\"permits\":715827882,\"limit\":3");
        assertThat(run("ls --json").out())
                .contains("\"permits\":1073741823,\"limit\":2", "\"unlisted_permits\":0,\"limit\":2");
        assertThat(waiter).isNotDone();
    }

    @Test
    void aClientThatWaitsForItsOwnLockMayHaveSeveralThreads() {
        take(1, 1);
        try (RemoteAdmin admin = RemoteConfig.parse(server.url()).connectAdmin()) {
            RemoteAdmin.Report stopped = new RemoteAdmin.Report(
                    admin.lock(LOCK).orElseThrow().lock(), List.of(new RemoteAdmin.Wait("shop", LOCK)));

            assertThat(LockFormatter.deadlock(stopped).orElseThrow())
                    .startsWith("shop holds 'deploy' and also waits for it.")
                    .endsWith("a deadlock if one thread does both.");
        }
    }

    @Test
    @Tag("full")
    void holdersThatTheServerDoesNotListAreCounted() throws Exception {
        take(1_005, 2_000);

        assertThat(run("why deploy").out())
                .startsWith("deploy has 1,005 of 2,000 holders:")
                .doesNotContain("permit");
    }

    @Test
    void aRefusalForAnotherKindMentionsTheLimit() throws Exception {
        commands.held("--capacity=2");

        assertFails(run("run --capacity 3 deploy -- true"), 123, "another capacity than 3", "use a limit (--limit)");
        assertFails(run("run --limit 2 deploy -- true"), 123, "another kind of lock", "a name of its own");
    }

    @Test
    void noVariableSetsALimit() throws Exception {
        Result result = commands.with("CLAVIGER_LIMIT", 5).acquire();

        assertThat(result.err()).contains("ignoring CLAVIGER_LIMIT. Write --limit on the command line");
        assertThat(server.lock(LOCK).orElseThrow().capacity()).isOne();
    }

    @Test
    void aLockMayBeNamedLikeTheOption() throws Exception {
        assertFails(run("run limit 10 api -- true"), 2, "Write --limit", "add --literal");
        for (String names : List.of("limit", "limit api", "--literal limit 10 api")) {
            assertThat(run("run " + names + " -- true")).isEqualTo(new Result(0, "", ""));
        }
    }
}

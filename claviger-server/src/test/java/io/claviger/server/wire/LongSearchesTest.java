package io.claviger.server.wire;

import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockView;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.engine.WatchSelection;
import io.claviger.engine.WatchedChange;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.InlineSequencer;
import io.claviger.server.access.Caller;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the answers that take several steps, because the names are many or long. */
class LongSearchesTest {
    private static final List<String> NAMES = Stream.concat(
                    IntStream.range(0, 600).mapToObj(number -> "c/" + number + "-".repeat(2_500)),
                    Stream.of("b/2", "a/1", "b/1"))
            .toList();

    @TempDir
    private Path folder;

    private static Command acquire(Origin origin, int number) {
        return new Command.Acquire(origin, NAMES.get(number), new OwnerKey(1, number), 1, 1, 0, Command.Waiting.NEVER);
    }

    @Test
    void A3_othersHaveTheirTurnBetweenTheStepsOfAPage_whichFollowsTheNewestRoles() throws Exception {
        InlineSequencer sequencer = new InlineSequencer();
        sequencer.submit(new Command.OpenSession(1, SessionKind.CONNECTION, 0, new OwnerKey(1, 1), "holder"));
        for (int i = 0; i < NAMES.size(); i++) {
            sequencer.machine.apply(sequencer.machine.lastIndex() + 1, 0, acquire(Origin.unnumbered(1), i));
        }
        Queue<Runnable> afterOthers = new ArrayDeque<>();
        NativeSessionRegistry sessions = new NativeSessionRegistry(
                new AuthorizationGate(sequencer, new LockEventHistory()),
                () -> 2,
                () -> new OwnerKey(2, 2),
                sequencer::later,
                afterOthers::add,
                new ServerStatus("1", "volatile", 0, List.of(), new LockEventHistory(), ClusterControl.NONE),
                Optional.empty());
        Path file = Files.writeString(folder.resolve("access.yaml"), identity("team", "a/*=lock", "b/*=lock"));
        ReloadingAccessFile access = ReloadingAccessFile.open(file, false);
        Caller team = Caller.of(access, rules -> rules.byName("team")).orElseThrow();

        CompletableFuture<? extends Response> page = new NativeRequestHandler(
                        sessions, team, new Request.Administer("", "test"), false)
                .query(new Request.ListLocks(1, "", "", 10, 0), 0)
                .toCompletableFuture();
        sequencer.turn();
        assertThat(page).isNotDone();
        Files.writeString(file, identity("team", "b/*=lock"));
        access.reloadIfChanged();
        access.reloadIfChanged();
        while (!page.isDone()) {
            afterOthers.remove().run();
        }
        assertThat(((Response.Locks) page.join()).locks()).map(LockView::name).containsExactly("b/1", "b/2");
    }

    @Test
    void W7_aServerFinishesPagesAndSnapshots() {
        try (TestServer server = TestServer.builder()
                        .identities(folder, identity("team", "b/*=lock"), identity("ops", "*=admin"))
                        .start();
                TestConnection holder = server.open("ops");
                TestConnection watcher = server.open("team");
                TestConnection lister = server.administer("ops")) {
            for (int i = 0; i < NAMES.size(); i++) {
                assertThat(holder.apply(acquire(Origin.NONE, i))).isInstanceOf(Event.Granted.class);
                holder.acknowledge();
            }
            watcher.send(new Request.Watch(1, new WatchSelection(true, "", true), 0, 0));
            assertThat(((Response.Changes) watcher.next()).batch().changes())
                    .map(WatchedChange::name)
                    .containsExactly("b/1", "b/2");

            // So much garbage ends the order that the watch has made.
            IntStream.range(0, 3).forEach(i -> holder.apply(new Command.Release(Origin.NONE, new OwnerKey(1, i))));
            assertThat(((Response.Locks) lister.ask(number -> new Request.ListLocks(number, "", "", 2, 0))).locks())
                    .map(LockView::name)
                    .containsExactly("a/1", "b/1");
        }
    }
}

package io.claviger.server.gate;

import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static io.claviger.server.gate.Commands.acquire;
import static io.claviger.server.gate.Commands.adopt;
import static io.claviger.server.gate.Commands.delete;
import static io.claviger.server.gate.Commands.handOff;
import static io.claviger.server.gate.Commands.key;
import static io.claviger.server.gate.Commands.put;
import static io.claviger.server.gate.Commands.release;
import static io.claviger.server.gate.Commands.renew;
import static io.claviger.server.gate.Commands.revoke;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockView;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordView;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One identity names everything {@code secret-…}. No byte that another identity receives may contain that text. */
@Tag("full")
class SecrecyTest {
    private static final String SECRET = "secret-team";

    @TempDir
    Path directory;

    private TestServer start() {
        return TestServer.builder()
                .identities(
                        directory,
                        identity(SECRET, "*=admin"),
                        identity("bridge", "*=lock"),
                        identity("guest", "a*=admin", "z*=admin"))
                .start();
    }

    private static TestConnection secretSession(TestServer server) {
        return TestConnection.open(server.text(), new Request.Open(password(SECRET), 0, "secret-label"));
    }

    @Test
    void S14_listingsAndTheirPagesShowNothingOfHiddenNames() {
        try (TestServer server = start();
                TestConnection secret = secretSession(server);
                TestConnection secretAdmin = server.administer(SECRET);
                TestConnection guest = server.open("guest");
                TestConnection admin = server.administer("guest")) {
            for (String name : List.of("a", "z")) {
                OwnerKey key = key();
                guest.apply(acquire(name, key));
                guest.send(new Request.ReportExit(key, 0));
                guest.apply(release(key));
                guest.apply(acquire(name));
                guest.apply(put(name, "open"));
            }
            // Hidden names lie before, between and after the visible ones.
            List<OwnerKey> keys = new ArrayList<>();
            for (String name : List.of("0secret-", "secret-1", "secret-2", "~secret-")) {
                secret.apply(acquire(name));
                secretAdmin.apply(revoke(name));
                assertThat(secret.next()).asString().contains("Lost");
                keys.add(key());
                secret.apply(acquire(name, keys.get(keys.size() - 1), "secret-actor"));
                secret.apply(acquire(JobAndPoolNames.itemLock(name, "a")));
                for (String record :
                        List.of(name, JobAndPoolNames.onceRecord(name, "a"), JobAndPoolNames.poolRecord(name))) {
                    secret.apply(put(record, "secret-value"));
                }
            }

            for (String after : List.of("", "a")) {
                String next = after.isEmpty() ? "a" : "z";
                Response.Locks locks = (Response.Locks) admin.ask(n -> new Request.ListLocks(n, "", after, 1, 9));
                assertThat(locks.locks()).extracting(LockView::name).containsExactly(next);
                assertThat(locks.more()).isEqualTo(after.isEmpty());
                Response.Records records = (Response.Records) guest.ask(n -> new Request.ListRecords(n, "", after, 1));
                assertThat(records.records()).extracting(RecordView::key).containsExactly(next);
                assertThat(records.more()).isEqualTo(after.isEmpty());
            }
            Response.History history = (Response.History) admin.ask(n -> new Request.ReadHistory(n, "", 0, 2));
            assertThat(history.events()).extracting(HistoryEvent::lock).containsExactly("z", "a");
            assertThat(history.more()).isFalse();
            admin.ask(n -> new Request.ListLocks(n, "s", "", 9, 9));
            admin.ask(n -> new Request.ListSessions(n, 0, 9));
            admin.ask(Request.ReadStatus::new);
            guest.ask(n -> new Request.ListRecords(n, ".claviger/", "", 9));
            // A key that has leaked does not reveal its name.
            for (Command command : List.of(
                    release(keys.get(0)),
                    renew(keys.get(0)),
                    handOff(keys.get(0), key()),
                    adopt(keys.get(0)),
                    acquire("a2", keys.get(0)))) {
                assertThat(guest.apply(command)).isInstanceOf(Event.Rejected.class);
            }

            assertThat(guest.receivedBytes() + admin.receivedBytes())
                    .contains("guest: test")
                    .doesNotContain("secret-");
            assertThat(secret.receivedBytes()).contains("secret-");
        }
    }

    /** With actors, the last request is refused. Without them, the server only suspects the deadlock. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void S14_aDeadlockShowsOnlyTheWaitsForVisibleNames(boolean actors) {
        try (TestServer server = start();
                TestConnection guest = server.open("guest");
                TestConnection first = server.open("bridge");
                TestConnection secret = secretSession(server);
                TestConnection second = server.open("bridge");
                TestConnection admin = server.administer("guest")) {
            List<TestConnection> clients = List.of(first, secret, second, guest);
            List<String> names = List.of("a1", "secret-1", "secret-2", "a2");
            List<String> actor = actors ? List.of("first", "secret-actor", "second", "me") : List.of("", "", "", "");
            IntStream.range(0, 4).forEach(i -> clients.get(i).apply(acquire(names.get(i), key(), actor.get(i))));
            Event last = IntStream.range(0, 4)
                    .mapToObj(i -> clients.get(i).apply(acquire(names.get((i + 1) % 4), key(), actor.get(i))))
                    .toList()
                    .get(3);
            Response.Locks why = (Response.Locks) admin.ask(n -> new Request.ReadLock(n, "a1", 9));
            assertThat(actors ? ((Event.Deadlock) last).cycle() : why.suspectedCycle())
                    .extracting(Event.Wait::name)
                    .containsExactly("a1", "(hidden)", "a2");
            // Any command gets the kept reply of its number.
            guest.send(new Request.Apply(2, release(key())));
            assertThat(guest.next()).asString().contains(actors ? "Deadlock" : "Queued");
            assertThat(guest.receivedBytes() + admin.receivedBytes()).doesNotContain("secret-");
        }
    }

    @Test
    void A1_aRefusalIsTheSameWhetherTheNameExistsOrNot() {
        try (TestServer server = start();
                TestConnection secret = secretSession(server)) {
            List<String> absent = refusals(server);
            secret.apply(acquire("hr"));
            secret.apply(put("hr", "x"));
            assertThat(refusals(server)).isEqualTo(absent).allMatch(refusal -> refusal.startsWith("guest may not "));
        }
    }

    private static List<String> refusals(TestServer server) {
        try (TestConnection guest = server.open("guest");
                TestConnection admin = server.administer("guest")) {
            List<String> denials = new ArrayList<>();
            for (Event reply : List.of(
                    guest.apply(acquire("hr")),
                    guest.apply(put("hr", "y")),
                    guest.apply(put("a", "y", Optional.of(new RecordWriteGuard("hr", 1)))),
                    guest.apply(delete("hr")),
                    admin.apply(revoke("hr")))) {
                denials.add(((Event.Rejected) reply).denial());
            }
            for (Response response : List.of(
                    guest.ask(n -> new Request.FindHolders(n, "hr")),
                    guest.ask(n -> new Request.ReadRecord(n, "hr", true)),
                    admin.ask(n -> new Request.ReadLock(n, "hr", 1)),
                    admin.ask(n -> new Request.ReadHistory(n, "hr", 0, 1)))) {
                denials.add(((Response.Denied) response).denial() + ((Response.Denied) response).empty());
            }
            return denials;
        }
    }
}

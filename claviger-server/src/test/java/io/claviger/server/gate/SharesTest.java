package io.claviger.server.gate;

import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static io.claviger.server.gate.Commands.acquire;
import static io.claviger.server.gate.Commands.handOff;
import static io.claviger.server.gate.Commands.key;
import static io.claviger.server.gate.Commands.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets billing use up each part of a small server's state. The other identities must still run their jobs. */
@Tag("full")
class SharesTest {
    @TempDir
    Path directory;

    private TestServer start(boolean durable) {
        TestServer.Builder server =
                TestServer.builder().memory(new MemoryPlan(4 << 20)).maxConnections(40);
        if (durable) {
            server.dataDirectory(directory.resolve("data"));
        }
        return server.identities(
                        directory,
                        identity("billing", "billing/*=lock,write"),
                        identity("hr", "hr/*=lock,write"),
                        identity("ops", "*=admin"))
                .start();
    }

    private static Command lasting(String name, OwnerKey key) {
        return new Command.Acquire(
                Origin.NONE,
                name,
                key,
                1,
                1,
                0,
                Command.Waiting.NEVER,
                Command.Renewing.BY_SESSION,
                "",
                Commands.LONG_NANOS);
    }

    /** Repeats a step, each time in a new session, and returns its first refusal. */
    private static String fill(TestServer server, Function<TestConnection, Event> step) {
        while (true) {
            try (TestConnection billing = server.open("billing")) {
                Event reply = step.apply(billing);
                billing.apply(new Command.EndSession(Origin.NONE));
                if (reply instanceof Event.Rejected refusal) {
                    return refusal.denial();
                }
            }
        }
    }

    private static String fillRecords(TestServer server, String prefix) {
        String denial = "";
        for (int size : List.of(30_000, 2_000, 0)) {
            denial = fill(server, billing -> billing.apply(put(prefix + key().low(), "x".repeat(size))));
        }
        return denial;
    }

    private static void assertRunsAJob(TestServer server, String identity) {
        try (TestConnection client = server.open(identity)) {
            OwnerKey key = key();
            String job = identity + "/" + key.low() + "j".repeat(200);
            Event granted = client.apply(lasting(job, key));
            assertThat(granted).isInstanceOf(Event.Granted.class);
            Optional<RecordWriteGuard> guard =
                    Optional.of(new RecordWriteGuard(job, ((Event.Granted) granted).token()));
            assertThat(client.apply(put(JobAndPoolNames.onceRecord(job, "day"), "running", guard)))
                    .isInstanceOf(Event.RecordPut.class);
            assertThat(client.apply(handOff(key, key()))).isInstanceOf(Event.HandedOff.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"billing/", JobAndPoolNames.ONCE_PREFIX + "billing/job/"})
    void A6_recordsLeaveAReserve_alsoAfterARestart(String prefix) {
        try (TestServer server = start(true)) {
            assertThat(fillRecords(server, prefix))
                    .startsWith("billing has used up its share of the server's memory for records");
            try (TestConnection ops = server.administer("ops")) {
                assertThat(ops.status().full()).containsExactly("share");
            }
            assertRunsAJob(server, "hr");
        }
        try (TestServer server = start(true);
                TestConnection ops = server.open("ops")) {
            fillRecords(server, prefix);
            assertRunsAJob(server, "hr");
            assertRunsAJob(server, "ops");
            assertThat(ops.apply(put("hr/config", "x".repeat(5_000)))).isInstanceOf(Event.RecordPut.class);
        }
    }

    @Test
    void A6_anIdentityWithMoreRecordsStillRunsItsJobs() {
        try (TestServer server = start(false);
                TestConnection hr = server.open("hr")) {
            for (int i = 0; i < 20; i++) {
                assertThat(hr.apply(put("hr/" + i, "x".repeat(30_000)))).isInstanceOf(Event.RecordPut.class);
            }
            fillRecords(server, "billing/");
            assertRunsAJob(server, "hr");
        }
    }

    private static void fillLocks(TestConnection billing) {
        Event reply;
        do {
            billing.acknowledge();
            reply = billing.apply(acquire("billing/" + key().low() + "x".repeat(2_000)));
        } while (reply instanceof Event.Granted);
    }

    @Test
    void A6_locksAndRecordsTogetherLeaveAReserve() {
        try (TestServer server = start(false);
                TestConnection billing = server.open("billing")) {
            fillLocks(billing);
            for (int i = 0; i < 150; i++) {
                billing.apply(put("billing/" + i, "x".repeat(i < 50 ? 20_000 : 100)));
            }
            assertRunsAJob(server, "hr");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void A6_grantsWithoutASessionLeaveRoomForThoseOfOthers(boolean parked) {
        try (TestServer server = start(false);
                TestConnection more = server.open("billing")) {
            for (int length : List.of(5_000, 100)) {
                String denial = fill(server, billing -> {
                    OwnerKey key = key();
                    String name = "billing/" + key.low() + "x".repeat(length);
                    Event reply = billing.apply(parked ? acquire(name, key) : lasting(name, key));
                    return parked ? billing.apply(handOff(key, key())) : reply;
                });
                assertThat(denial).contains("hand-offs and minimum hold times");
            }
            fillLocks(more);
            assertRunsAJob(server, "hr");
            assertRunsAJob(server, "ops");
        }
    }

    @Test
    void A6_anIdentityWithTooManyConnectionsIsToldSo() throws IOException {
        List<TestConnection> leaked = new ArrayList<>();
        try (TestServer server = start(false)) {
            Response response;
            do {
                TestConnection next = new TestConnection(server.text());
                leaked.add(next);
                next.send(new Request.Open(password("billing"), 0, ""));
                response = next.next();
            } while (response instanceof Response.Opened);
            assertThat(response).isEqualTo(new Response.Closed(false, RefusedConnectionLimiter.IDENTITY_MESSAGE));
            try (RawSocket text = new RawSocket(server.text())) {
                text.send(".auth,password:" + password("billing") + "\n");
                assertThat(text.socket().getInputStream()).hasContent(RefusedConnectionLimiter.LINE + "\n");
            }
            assertRunsAJob(server, "hr");
        } finally {
            leaked.forEach(TestConnection::close);
        }
    }

    @Test
    void A8_equalActorsOfTwoIdentitiesAreNoDeadlock() {
        try (TestServer server = start(false);
                TestConnection billing = server.open("billing");
                TestConnection ops = server.administer("ops");
                TestConnection hr = server.open("hr")) {
            billing.apply(acquire("billing/a", key(), "worker-2"));
            billing.apply(acquire("billing/a", key(), "worker-1"));
            hr.apply(acquire("hr/a", key(), "worker-1"));
            hr.apply(acquire("hr/b", key(), "worker-2"));
            assertThat(hr.apply(acquire("hr/a", key(), "worker-2"))).isInstanceOf(Event.Queued.class);
            assertThat(ops.lock("hr/a").orElseThrow().holders().get(0).actor()).isEqualTo("worker-1");
            assertThat(((Event.Deadlock) hr.apply(acquire("hr/b", key(), "worker-1"))).cycle())
                    .map(Event.Wait::actor)
                    .containsExactlyInAnyOrder("worker-1", "worker-2");
        }
    }
}

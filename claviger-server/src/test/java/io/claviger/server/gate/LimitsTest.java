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
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits of an identity, with the state in memory and with commands that wait for the disk. */
@Tag("full")
class LimitsTest {
    @TempDir
    Path directory;

    private TestServer start(boolean durable, String limits) {
        TestServer.Builder server = TestServer.builder();
        if (durable) {
            server.dataDirectory(directory.resolve("data"));
        }
        return server.identities(
                        directory,
                        identity("team", "t/*=lock,write") + "  limits: {" + limits + "}\n",
                        identity("ops", "*=admin"))
                .start();
    }

    private static boolean isAtLimit(Event reply) {
        return reply instanceof Event.Rejected rejected && rejected.isAtLimit();
    }

    /** Sends commands in one frame, so that none of them is on the disk when the next one is checked. */
    private static List<Event> together(TestConnection client, long first, Command... commands) {
        client.send(IntStream.range(0, commands.length)
                .mapToObj(i -> new Request.Apply(first + i, commands[i]))
                .toArray(Request[]::new));
        return IntStream.range(0, commands.length)
                .mapToObj(i -> ((Response.EngineEvent) client.next()).event())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void A5_claimsOfAllSessionsCount_andRenewalsAndReleasesWork(boolean durable) {
        try (TestServer server = start(durable, "claims: 2");
                TestConnection one = server.open("team");
                TestConnection two = server.open("team");
                TestConnection ops = server.open("ops")) {
            OwnerKey key = key();
            assertThat(together(one, 1, acquire("t/1", key), acquire("t/1"), acquire("t/2")))
                    .map(LimitsTest::isAtLimit)
                    .containsExactly(false, false, true);
            assertThat(((Event.Rejected) two.apply(acquire("t/2"))).denial())
                    .startsWith("team has reached its limit (claims: 2). Release a lock");
            assertThat(ops.apply(acquire("t/9"))).isInstanceOf(Event.Granted.class);
            assertThat(together(one, 4, acquire("t/1", key), renew(key)))
                    .hasExactlyElementsOfTypes(Event.Granted.class, Event.Renewed.class);
            assertThat(together(two, 2, release(key), acquire("t/2"), acquire("t/3")))
                    .map(LimitsTest::isAtLimit)
                    .containsExactly(false, false, true);
        }
    }

    @Test
    void A5_aHandOffDoesNotEscapeTheLimit_andCanBeAdoptedAtIt() {
        try (TestServer server = start(false, "claims: 1");
                TestConnection team = server.open("team")) {
            OwnerKey key = key();
            OwnerKey ticket = key();
            team.apply(acquire("t/1", key));
            assertThat(team.apply(handOff(key, ticket))).isInstanceOf(Event.HandedOff.class);
            assertThat(team.apply(acquire("t/2"))).matches(LimitsTest::isAtLimit);
            assertThat(team.apply(adopt(ticket))).isInstanceOf(Event.Granted.class);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void A5_aSessionOpensOnlyBelowTheLimit(boolean durable) {
        try (TestServer server = start(durable, "sessions: 1");
                TestConnection first = server.open("team");
                TestConnection second = new TestConnection(server.text())) {
            second.send(new Request.Open(password("team"), 0, ""));
            assertThat(((Response.EngineEvent) second.next()).event()).matches(LimitsTest::isAtLimit);
            first.apply(new Command.EndSession(Origin.NONE));
            server.open("team").close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void A5_recordsGrowOnlyBelowTheLimit_andCanShrinkOrBeDeleted(boolean durable) {
        String large = "x".repeat(4_000);
        try (TestServer server = start(durable, "record-bytes: 10KiB");
                TestConnection team = server.open("team");
                TestConnection ops = server.open("ops")) {
            ops.apply(put("other", large));
            assertThat(together(team, 1, put("t/1", large), put("t/2", large), put("t/3", large)))
                    .map(LimitsTest::isAtLimit)
                    .containsExactly(false, false, true);
            // The records of jobs count too, and so do those that another identity has written.
            ops.apply(put(JobAndPoolNames.onceRecord("t/job", "v"), large));
            assertThat(together(team, 4, put("t/3", ""), put("t/1", large), put("t/1", "less"), delete("t/2")))
                    .map(LimitsTest::isAtLimit)
                    .containsExactly(true, false, false, false);
            assertThat(together(team, 8, put("t/3", large))).hasExactlyElementsOfTypes(Event.RecordPut.class);
        }
    }

    @Test
    void A5_aJobThatHasBegunRecordsItsEndAtTheLimit() {
        try (TestServer server = start(false, "record-bytes: 1KiB");
                TestConnection team = server.open("team")) {
            Optional<RecordWriteGuard> guard =
                    Optional.of(new RecordWriteGuard("t/1", ((Event.Granted) team.apply(acquire("t/1"))).token()));
            String record = JobAndPoolNames.onceRecord("t/1", "v");
            assertThat(team.apply(put(record, "running", guard))).isInstanceOf(Event.RecordPut.class);
            assertThat(team.apply(put(record, "x".repeat(2_000), guard))).isInstanceOf(Event.RecordPut.class);
            assertThat(team.apply(put(record + "2", "running", guard))).matches(LimitsTest::isAtLimit);
        }
    }
}

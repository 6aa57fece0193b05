package io.claviger.server.gate;

import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static io.claviger.server.gate.Commands.LONG_NANOS;
import static io.claviger.server.gate.Commands.acquire;
import static io.claviger.server.gate.Commands.key;
import static io.claviger.server.gate.Commands.put;
import static io.claviger.server.gate.Commands.release;
import static io.claviger.server.gate.Commands.renew;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.io.EOFException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes the access file under open connections of the native protocol. */
@Tag("full")
class ChangedRolesTest {
    private static final String OPS = identity("ops", "*=admin");
    private static final String REDUCED = identity("team", "other=lock");

    @TempDir
    Path directory;

    private TestServer start(boolean durable) {
        TestServer.Builder server = TestServer.builder();
        if (durable) {
            server.dataDirectory(directory.resolve("data"));
        }
        return server.identities(directory, identity("team", "t/*=lock,write"), OPS)
                .start();
    }

    private static TestConnection timed(TestServer server) {
        return TestConnection.open(server.text(), new Request.Open(password("team"), LONG_NANOS, ""));
    }

    private static TestConnection attach(TestServer server, Request.Attach attach) {
        TestConnection next = new TestConnection(server.text());
        next.send(attach);
        assertThat(next.next()).isInstanceOf(Response.Accepted.class);
        return next;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void A4_aHolderWithoutItsRoleRenews_recordsItsJob_andReleases(boolean durable) {
        try (TestServer server = start(durable);
                TestConnection team = server.open("team")) {
            OwnerKey key = key();
            Optional<RecordWriteGuard> guard =
                    Optional.of(new RecordWriteGuard("t/1", ((Event.Granted) team.apply(acquire("t/1", key))).token()));
            server.changeIdentities(REDUCED, OPS);
            assertThat(team.apply(renew(key))).isInstanceOf(Event.Renewed.class);
            assertThat(team.apply(put(JobAndPoolNames.onceRecord("t/1", "v"), "done", guard)))
                    .isInstanceOf(Event.RecordPut.class);
            assertThat(team.apply(put("t/1", "x", guard))).isInstanceOf(Event.Rejected.class);
            assertThat(team.apply(release(key))).isInstanceOf(Event.Released.class);
            assertThat(((Event.Rejected) team.apply(acquire("t/1"))).denial())
                    .isEqualTo("team may not lock 't/1'. Add the role lock to the access file");
            assertThat(team.apply(acquire("other"))).isInstanceOf(Event.Granted.class);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void K4_aWriteThatTookEffectIsNotRefusedWhenItIsRepeatedWithoutTheRole(boolean durable) {
        try (TestServer server = start(durable);
                TestConnection team = timed(server)) {
            Event written = team.apply(put("t/1", "x"));
            server.changeIdentities(REDUCED, OPS);
            try (TestConnection next = attach(server, team.attachment(password("team")))) {
                assertThat(next.apply(put("t/1", "x")))
                        .isInstanceOf(Event.RecordPut.class)
                        .isEqualTo(written);
                assertThat(next.apply(put("t/1", "x"))).isInstanceOf(Event.Rejected.class);
            }
        }
    }

    /** A released client skips the notice. The end of the connection makes it repeat the request. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void A3_aWaiterWithoutItsRoleIsDismissed_andItsRepetitionIsRefused(boolean durable) {
        try (TestServer server = start(durable);
                TestConnection ops = server.open("ops");
                TestConnection admin = server.administer("ops");
                TestConnection team = timed(server)) {
            ops.apply(acquire("t/1"));
            OwnerKey key = key();
            assertThat(team.apply(acquire("t/1", key))).isInstanceOf(Event.Queued.class);
            server.changeIdentities(REDUCED, OPS);
            assertThat(((Event.Dismissed) ((Response.EngineEvent) team.next()).event()).key())
                    .isEqualTo(key);
            assertThat(((Response.Closed) team.next()).refused()).isFalse();
            assertThat(admin.waiting("t/1")).isZero();
            try (TestConnection next = attach(server, team.attachment(password("team")))) {
                next.send(new Request.Apply(2, acquire("t/1", key)));
                assertThat(next.next()).asString().contains("team may not lock 't/1'");
            }
        }
    }

    @Test
    void A3_aWaiterThatLostItsRoleWithoutAConnectionIsDismissedOnTheNextOne() {
        try (TestServer server = start(false);
                TestConnection ops = server.open("ops")) {
            ops.apply(acquire("t/1"));
            Request.Attach attach;
            try (TestConnection team = timed(server)) {
                team.apply(acquire("t/1"));
                attach = team.attachment(password("team"));
                // The server ends a connection that sends a second opening.
                team.send(attach);
                assertThat(team.next()).isInstanceOf(Response.Closed.class);
            }
            server.changeIdentities(REDUCED, OPS);
            try (TestConnection next = attach(server, attach)) {
                assertThat(((Response.EngineEvent) next.next()).event()).isInstanceOf(Event.Dismissed.class);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "team:\n  passwords: ['sha256:0000000000000000000000000000000000000000000000000000000000000000']\n"
            })
    void A3_aRemovedIdentityOrPasswordLosesItsConnections(String entry) {
        try (TestServer server = start(false);
                TestConnection team = timed(server);
                TestConnection teamAdmin = server.administer("team");
                TestConnection ops = server.administer("ops")) {
            team.apply(acquire("t/1"));
            server.changeIdentities(entry, OPS);
            assertThatThrownBy(team::next).hasCauseInstanceOf(EOFException.class);
            assertThatThrownBy(teamAdmin::next).hasCauseInstanceOf(EOFException.class);
            // The holder may work until its validity ends (S7).
            assertThat(ops.lock("t/1")).isPresent();
            try (TestConnection next = new TestConnection(server.text())) {
                next.send(team.attachment(password("team")));
                assertThat(next.next()).isEqualTo(new Response.Closed(true, "wrong password"));
            }
        }
    }

    @Test
    void A2_aSessionKeepsItsIdentityOverARestart_andOneFromBeforeTheFileContinues() throws Exception {
        Request.Attach old;
        OwnerKey key = key();
        try (TestServer server = TestServer.builder()
                        .dataDirectory(directory.resolve("data"))
                        .start();
                TestConnection client = TestConnection.open(server.text(), LONG_NANOS)) {
            client.apply(acquire("old", key));
            old = client.attachment(password("team"));
        }
        TestConnection first;
        try (TestServer server = start(true);
                TestConnection continued = attach(server, old);
                TestConnection team = timed(server)) {
            continued.send(new Request.Apply(2, renew(key)));
            assertThat(((Response.EngineEvent) continued.next()).event()).isInstanceOf(Event.Renewed.class);
            first = team;
        }
        try (TestServer server = start(true);
                TestConnection other = new TestConnection(server.text())) {
            other.send(first.attachment(password("ops")));
            assertThat(other.next()).asString().contains("ops may not use the session of another identity");
            attach(server, first.attachment(password("team"))).close();
        }
    }
}

package io.claviger.server.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Event;
import io.claviger.engine.LockView;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.gate.PermissionTable.Row;
import io.claviger.server.gate.PermissionTable.Scene;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Tries each cell of the {@link PermissionTable} on a running server. */
@Tag("full")
class PermissionTableTest {
    private TestServer server;
    private TestConnection observer;
    private int scenes;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = TestServer.builder()
                .allPorts()
                .identities(
                        directory,
                        Stream.concat(PermissionTable.IDENTITIES.stream(), Stream.of(Scene.OWNER + " *=admin"))
                                .map(column -> column.split(" ", 2))
                                .map(words -> Identities.identity(words[0], words[1]))
                                .toArray(String[]::new))
                .start();
        observer = server.administer(Scene.OWNER);
    }

    @AfterEach
    void stop() {
        observer.close();
        server.close();
    }

    @TestFactory
    Stream<DynamicTest> S14_eachRequestNeedsItsRoles() {
        return PermissionTable.PROTOCOLS.stream()
                .flatMap(protocol -> protocol.rows().stream()
                        .map(row -> DynamicTest.dynamicTest(
                                protocol.getClass().getSimpleName() + ": " + row.request(), () -> check(row))));
    }

    private void check(Row row) throws Exception {
        for (String column : PermissionTable.IDENTITIES) {
            String identity = column.split(" ", 2)[0];
            Request.Open open = new Request.Open(Identities.password(Scene.OWNER), Commands.LONG_NANOS, "");
            try (TestConnection owner = TestConnection.open(server.text(), open)) {
                Scene scene = scene(identity, owner);
                List<?> before = state(scene);
                boolean allowed = row.attempt().isAllowed(scene);
                assertThat(allowed)
                        .as("%s by %s", row.request(), identity)
                        .isEqualTo(row.allowed().includes(identity));
                if (!allowed) {
                    assertThat(state(scene))
                            .as("the state after the refusal of %s by %s (A1)", row.request(), identity)
                            .isEqualTo(before);
                }
            }
        }
    }

    private Scene scene(String identity, TestConnection owner) {
        // No name begins with another one.
        String name = "t-" + ++scenes + "x";
        OwnerKey earlier = Commands.key();
        owner.apply(Commands.acquire(name, earlier));
        owner.send(new Request.ReportExit(earlier, 0));
        owner.apply(Commands.release(earlier));
        owner.apply(Commands.put(name, "before"));
        OwnerKey key = Commands.key();
        Event.Granted grant = (Event.Granted) owner.apply(Commands.acquire(name, key));
        return new Scene(server, identity, name, owner, key, grant.token());
    }

    private List<?> state(Scene scene) {
        Response locks = observer.ask(number -> new Request.ListLocks(number, scene.name(), "", 10, 10));
        Response records = scene.owner().ask(number -> new Request.ListRecords(number, scene.name(), "", 10));
        return List.of(
                ((Response.Locks) locks)
                        .locks().stream().map(PermissionTableTest::withoutTimes).toList(),
                ((Response.Records) records).records());
    }

    private static List<?> withoutTimes(LockView lock) {
        return List.of(
                lock.name(),
                lock.waiting(),
                lock.holders().stream()
                        .map(holder -> List.of(holder.token(), holder.revoked()))
                        .toList());
    }
}

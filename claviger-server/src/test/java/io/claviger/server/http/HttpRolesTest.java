package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.server.TestServer;
import io.claviger.server.LdlmConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.admin.AdminConsoleService;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.admin.SessionLabelFormat;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.ldlm.LdlmSessionRegistry;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.requests.LockRequestService;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.BulkOwnerKeyGenerator;
import io.claviger.server.sequencer.LeaderlessSequencer;
import io.claviger.server.sequencer.StateMachineLoop;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends each request of {@link RouteRow} with each role. */
class HttpRolesTest {
    @Test
    void S14_eachRouteHasARow() {
        LockEventHistory history = new LockEventHistory();
        AuthorizationGate gate = new AuthorizationGate(new LeaderlessSequencer(() -> "unused"), history);
        StateMachineLoop loop = new StateMachineLoop(ImmediateEventExecutor.INSTANCE);
        ServerStatus status = new ServerStatus("", "", 0, List.of(), history, ClusterControl.NONE);
        HttpFront front = new HttpFront(
                ServerConfig.builder().build(),
                ConnectionSecurityGuard.none(),
                gate,
                loop.executor(),
                new LdlmSessionRegistry(gate, loop, () -> 1, new BulkOwnerKeyGenerator()::next, LdlmConfig.DEFAULT),
                new LockRequestService(gate, loop, MemoryPlan.OF_PROCESS),
                Optional.of(new AdminConsoleService(gate, loop, status, SessionLabelFormat.PLAIN)));
        assertThat(RouteRow.all().stream().map(RouteRow::route).distinct())
                .containsExactlyInAnyOrderElementsOf(front.routes());
    }

    @Test
    @Tag("full")
    void S14_eachRequestNeedsItsRole(@TempDir Path directory) {
        SoftAssertions rows = new SoftAssertions();
        try (TestServer server =
                TestServer.builder().http().identities(directory, RouteRow.FILE).start()) {
            for (RouteRow row : RouteRow.all()) {
                rows.assertThat(row.send(server, RouteRow.STRANGER, "team/a").statusCode())
                        .as("%s without a password", row)
                        .isEqualTo(row.isPublic() ? row.status() : 401);
                for (String identity : RouteRow.IDENTITIES) {
                    HttpResponse<String> response = row.send(server, identity, "team/" + UUID.randomUUID());
                    boolean allowed = row.isPublic() || row.allowed().contains(identity);
                    rows.assertThat(response.statusCode())
                            .as("%s as %s: %s", row, identity, response.body())
                            .isEqualTo(allowed ? row.status() : 403);
                    if (!allowed && !row.route().startsWith("HEAD")) {
                        rows.assertThat(response.body()).contains(identity + " may not ", "Add the role ");
                    }
                }
            }
        }
        rows.assertAll();
    }
}

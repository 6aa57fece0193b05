package io.claviger.server.grpc;

import static io.claviger.server.gate.PermissionTable.Allowed.LOCK;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.server.gate.PermissionTable;
import io.claviger.server.gate.PermissionTable.Row;
import io.claviger.server.gate.PermissionTable.Scene;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/** The rows of LDLM over gRPC in the {@link PermissionTable}. */
public final class GrpcRows implements PermissionTable.Protocol {
    @Override
    public Set<String> requestTypes() {
        return LDLMGrpc.getServiceDescriptor().getMethods().stream()
                .map(MethodDescriptor::getBareMethodName)
                .collect(Collectors.toSet());
    }

    @Override
    public List<Row> rows() {
        return List.of(
                row(
                        "Lock",
                        (client, s) -> client.lock(LockRequest.newBuilder().setName(s.freeName()))
                                .getLocked()),
                row("TryLock", (client, s) -> client.tryLock(s.freeName()).getLocked()),
                row("TryLock, taken", (client, s) -> !client.tryLock(s.name()).getLocked()),
                row(
                        "Unlock",
                        (client, s) -> client.unlock(s.name(), s.key().text()).getUnlocked()),
                row(
                        "Unlock, free",
                        (client, s) ->
                                client.unlock(s.freeName(), s.key().text()).hasError()),
                row(
                        "Unlock, wrong key",
                        (client, s) -> client.unlock(s.name(), "wrong").hasError()),
                row(
                        "Renew",
                        (client, s) ->
                                client.renew(s.name(), s.key().text(), 600).getLocked()),
                row(
                        "RefreshLock",
                        (client, s) ->
                                client.refresh(s.name(), s.key().text(), 600).getLocked()));
    }

    private static Row row(String type, BiPredicate<LdlmClient, Scene> works) {
        return new Row(type, LOCK, scene -> {
            try (LdlmClient client = LdlmClient.connect(scene.server().grpc()).with(scene.password())) {
                assertThat(works.test(client, scene)).isTrue();
                return true;
            } catch (StatusRuntimeException refused) {
                assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
                assertThat(refused.getStatus().getDescription()).startsWith(scene.identity() + " may not lock 't-");
                return false;
            }
        });
    }
}

package io.claviger.cli.command;

import io.claviger.LockClient;
import io.claviger.backend.ThrottledReads;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.ConnectorClientFactory;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Urgency;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.dynamodb.locks.NativeLockAdmin;
import io.claviger.engine.Command;
import io.claviger.internal.text.JobAndPoolNames;
import java.util.Optional;
import java.util.function.Consumer;

/** Administers a table through a client. By its name, {@link TableLibraryLoader} loads it like {@link DynamoLibrary}. */
final class DynamoLibraryAdmin implements TableAdmin {
    private final LockClient client;
    private final NativeLockAdmin admin;

    DynamoLibraryAdmin(LockClient client) {
        this.client = client;
        this.admin = new NativeLockAdmin((DynamoBackend) client.backend());
    }

    @Override
    public void forEachLock(String prefix, Consumer<Lock> each) {
        admin.forEachLock(prefix, view -> each.accept(ConnectorClientFactory.lockOf(view)));
    }

    @Override
    public Optional<Lock> lock(String name) {
        return ThrottledReads.retry(client.backend().time(), () -> UserCallbacks.join(admin.lock(name)))
                .map(ConnectorClientFactory::lockOf);
    }

    @Override
    public boolean isPool(String name) {
        try {
            return ThrottledReads.retry(
                    client.backend().time(), () -> client.keyValues().exists(JobAndPoolNames.poolRecord(name)));
        } catch (IllegalArgumentException tooLongForAPool) {
            return false;
        }
    }

    @Override
    public boolean revoke(String name, long token, Urgency urgency) {
        return UserCallbacks.join(
                admin.revoke(name, token, urgency == Urgency.NOW ? Command.Urgency.NOW : Command.Urgency.WHEN_SAFE));
    }

    @Override
    public void close() {
        client.close();
    }
}

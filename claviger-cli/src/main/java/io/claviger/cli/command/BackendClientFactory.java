package io.claviger.cli.command;

import io.claviger.LockClient;
import io.claviger.client.RemoteAdmin;
import java.util.Optional;
import java.util.function.Consumer;

/** Opens the clients of the {@link Backend} that the options name. */
public final class BackendClientFactory implements ConnectionSettings.ClientFactory {
    @Override
    public LockClient open(ConnectionSettings connection) {
        return open(connection, reason -> {});
    }

    @Override
    public LockClient open(ConnectionSettings connection, Consumer<String> refusals) {
        return connection.backend().open(connection, refusals);
    }

    @Override
    public LockClient openReader(ConnectionSettings connection) {
        return connection.backend().openReader(connection);
    }

    @Override
    public Optional<RemoteAdmin.Report> inspectLock(ConnectionSettings connection, String name) {
        if (!connection.backend().hasSessions()) {
            return Optional.empty();
        }
        try (RemoteAdmin admin = connection.backend().openAdmin(connection)) {
            return admin.lock(name);
        }
    }
}

package io.claviger.client;

import io.claviger.engine.LockView;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;

/** Opens clients over the {@link Connector} of another of Claviger's modules. Internal. */
public final class ConnectorClientFactory {
    private ConnectorClientFactory() {}

    /** Opens a client, as {@link RemoteConfig#connect()} does. Closing it closes the connector. */
    public static LockBackend backend(RemoteConfig config, TimeSource time, Connector connector) {
        return RemoteBackend.connect(config.settings(), time, connector);
    }

    /** Opens an administrator's connection, as {@link RemoteConfig#connectAdmin()} does. */
    public static RemoteAdmin admin(RemoteConfig config, Connector connector) {
        return RemoteAdmin.connect(config.settings(), connector);
    }

    /** Converts a lock for a backend that is administered without a connection. */
    public static RemoteAdmin.Lock lockOf(LockView view) {
        return RemoteAdmin.lockOf(view);
    }
}

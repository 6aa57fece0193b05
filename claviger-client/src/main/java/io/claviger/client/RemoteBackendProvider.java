package io.claviger.client;

import io.claviger.spi.LockBackend;
import io.claviger.spi.LockBackendProvider;

/** Connects to the servers of a URI such as {@code claviger://HOST:PORT,…}; see {@link RemoteConfig#parse}. */
public final class RemoteBackendProvider implements LockBackendProvider {

    /** Called by {@link io.claviger.LockClient#connect} and {@link java.util.ServiceLoader}. */
    public RemoteBackendProvider() {}

    @Override
    public String scheme() {
        return RemoteUri.SCHEME;
    }

    @Override
    public LockBackend open(String rest) {
        return RemoteConfig.parse(RemoteUri.SCHEME + ":" + rest).connectBackend();
    }

    /** Connects to the Unix domain socket of a server on this machine, such as {@code claviger+unix:/PATH}. */
    public static final class OfSocket implements LockBackendProvider {

        /** Called by {@link io.claviger.LockClient#connect} and {@link java.util.ServiceLoader}. */
        public OfSocket() {}

        @Override
        public String scheme() {
            return RemoteUri.SOCKET_SCHEME;
        }

        @Override
        public LockBackend open(String rest) {
            return RemoteConfig.parse(RemoteUri.SOCKET_SCHEME + ":" + rest).connectBackend();
        }
    }
}

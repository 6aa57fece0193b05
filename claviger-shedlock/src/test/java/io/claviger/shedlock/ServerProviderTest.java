package io.claviger.shedlock;

import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("full") // ShedLock's tests sleep
class ServerProviderTest extends ProviderContract {
    @SuppressWarnings("NullAway.Init") // newLocks sets it before each test
    private ClavigerServer server;

    @Override
    String newLocks() throws ServerStartException {
        server = start();
        return address(server, "");
    }

    /** Starts a server in memory, on a free port. */
    static ClavigerServer start() throws ServerStartException {
        return ClavigerServer.start(
                ServerConfig.builder().textPort(0).grpcPort(ServerConfig.OFF).build());
    }

    static String address(ClavigerServer server, String options) {
        return "claviger://localhost:" + server.fronts().get(0).address().getPort() + options;
    }

    @Override
    @AfterEach
    void close() {
        super.close();
        server.close();
    }
}

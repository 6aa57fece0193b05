package io.claviger.shedlock;

import io.claviger.fixtures.server.TestServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("full") // ShedLock's tests sleep
class ServerProviderTest extends ProviderContract {
    @SuppressWarnings("NullAway.Init") // newLocks sets it before each test
    private TestServer server;

    @Override
    String newLocks() {
        server = TestServer.start();
        return server.url();
    }

    @Override
    @AfterEach
    void close() {
        super.close();
        server.close();
    }
}

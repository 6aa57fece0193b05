package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;

import io.claviger.fixtures.server.TestServer;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** Runs the contract over real sockets. {@link VirtualContractTest} runs the tests that need virtual time. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TcpContractTest extends LockClientContract {
    private TestServer server;

    @BeforeAll
    void start() {
        server = TestServer.start();
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @Override
    protected ContractBackend openBackend() {
        return new TcpContractBackend(server, () -> RemoteConfig.builder().servers(List.of(localhost(server.text()))));
    }
}

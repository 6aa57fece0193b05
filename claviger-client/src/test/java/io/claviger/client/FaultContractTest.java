package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;

import io.claviger.fixtures.Seed;
import io.claviger.fixtures.server.TestServer;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.FaultPlan;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.LockClientContract;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the contract over connections that stop and continue again and again. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full") // waits for real networks
@ExtendWith(Seed.class)
class FaultContractTest extends LockClientContract {
    private static final int FAULTS = 100_000;
    private static final Duration LONGEST = Duration.ofMillis(5);

    private TestServer server;
    private FaultProxy proxy;

    @BeforeAll
    void start() {
        server = TestServer.start();
        proxy = FaultProxy.to(server.text());
        FaultPlan plan = FaultPlan.slow(Seed.VALUE, FAULTS, LONGEST);
        var unused = proxy.play(plan);
    }

    @AfterAll
    void stop() {
        proxy.close();
        server.close();
    }

    @Override
    protected ContractBackend openBackend() {
        return new TcpContractBackend(
                server, () -> RemoteConfig.builder().servers(List.of(localhost(proxy.address()))));
    }
}

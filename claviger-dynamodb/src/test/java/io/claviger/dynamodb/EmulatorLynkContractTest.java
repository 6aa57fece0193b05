package io.claviger.dynamodb;

import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.spi.SystemTimeSource;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** The contract tests for the layout lynk, over the wire of an emulated DynamoDB. {@code LynkContractTest} has the tests of time. */
@Tag("full")
class EmulatorLynkContractTest extends LockClientContract {
    private static String table = "";

    @BeforeAll
    static void makeTable() {
        table = EmulatorFixture.running().newTable();
    }

    @Override
    protected ContractBackend openBackend() {
        return new SdkContractBackend(
                EmulatorFixture.running(), table, new LynkItemLayout(SystemTimeSource.INSTANCE, true));
    }
}

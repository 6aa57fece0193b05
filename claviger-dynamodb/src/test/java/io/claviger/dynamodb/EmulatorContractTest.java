package io.claviger.dynamodb;

import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.spi.SystemTimeSource;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;
import org.junit.jupiter.api.BeforeAll;

/** The contract tests for the layout native, over the wire of an emulated DynamoDB. {@code NativeContractTest} has the tests of time. */
class EmulatorContractTest extends LockClientContract {
    private static String table = "";

    @BeforeAll
    static void makeTable() {
        table = EmulatorFixture.running().newTable();
    }

    @Override
    protected ContractBackend openBackend() {
        return new SdkContractBackend(
                EmulatorFixture.running(), table, new NativeItemLayout(SystemTimeSource.INSTANCE));
    }
}

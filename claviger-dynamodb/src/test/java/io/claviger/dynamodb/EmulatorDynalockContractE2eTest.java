package io.claviger.dynamodb;

import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.spi.SystemTimeSource;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The contract tests for the layout dynalock, including records, over the wire of an emulated DynamoDB, in real time. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
class EmulatorDynalockContractE2eTest extends LockClientContract {
    private static String table = "";

    @BeforeAll
    static void makeTable() {
        table = EmulatorFixture.running().newTable(DynalockRecord.ID, DynalockRecord.NAME);
    }

    @Override
    protected ContractBackend openBackend() {
        return new SdkContractBackend(
                EmulatorFixture.running(), table, new DynalockItemLayout(SystemTimeSource.INSTANCE, true));
    }
}

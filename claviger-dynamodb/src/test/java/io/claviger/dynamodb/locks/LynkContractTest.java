package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;

/** The contract tests for the layout lynk, in virtual time. */
class LynkContractTest extends LockClientContract {
    @Override
    protected ContractBackend openBackend() {
        return new InMemoryContractBackend(time -> new LynkItemLayout(time, true));
    }
}

package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;

/** The contract tests for the layout dynalock, including records, in virtual time. */
class DynalockContractTest extends LockClientContract {
    @Override
    protected ContractBackend openBackend() {
        return new InMemoryContractBackend(time -> new DynalockItemLayout(time, true));
    }
}

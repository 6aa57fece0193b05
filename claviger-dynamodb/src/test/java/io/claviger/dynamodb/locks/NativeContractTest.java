package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;

/** The contract tests for the layout native, in virtual time. */
class NativeContractTest extends LockClientContract {
    @Override
    protected ContractBackend openBackend() {
        return new InMemoryContractBackend(NativeItemLayout::new);
    }
}

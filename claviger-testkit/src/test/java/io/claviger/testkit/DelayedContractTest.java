package io.claviger.testkit;

import io.claviger.fixtures.Seed;
import io.claviger.local.LocalBackend;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the contract with a backend whose messages arrive a little later, on another thread. The suite must accept it. */
@ExtendWith(Seed.class)
class DelayedContractTest extends LockClientContract {
    @Override
    protected ContractBackend openBackend() {
        LocalContract near = new LocalContract();
        return new DelayedLockSpace(near, Seed.VALUE, wire -> new LocalBackend(near.space, wire.listeners(), () -> {}));
    }
}

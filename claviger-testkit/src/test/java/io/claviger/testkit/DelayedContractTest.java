package io.claviger.testkit;

import io.claviger.local.LocalBackend;
import java.util.concurrent.ThreadLocalRandom;

/** Runs the contract with a backend whose messages arrive a little later, on another thread. The suite must accept it. */
class DelayedContractTest extends LockClientContract {
    private static final long SEED =
            Long.getLong(Property.SEED, ThreadLocalRandom.current().nextLong(1L << 40));

    static {
        System.out.println("DelayedContractTest: delays of seed " + SEED);
    }

    @Override
    protected ContractBackend openBackend() {
        LocalContract near = new LocalContract();
        return new DelayedLockSpace(near, SEED, wire -> new LocalBackend(near.space, wire.listeners(), () -> {}));
    }
}

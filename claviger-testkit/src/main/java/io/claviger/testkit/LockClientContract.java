package io.claviger.testkit;

import org.junit.jupiter.api.Timeout;

/**
 * Tests for the rules that every backend must keep. The names of the tests contain the numbers of the rules. To test a backend, extend this
 * class and open an empty space of locks:
 * <pre>{@code
 * class MyLocksTest extends LockClientContract {
 *     @Override
 *     protected ContractBackend openBackend() {
 *         return new MyContractBackend();
 *     }
 * }
 * }</pre>
 *
 * <p>Tests that need a missing {@link io.claviger.Capability} are skipped, with a message that names it. Tests of time and of revocation
 * are skipped if the {@link ContractBackend} does not support them. The suite itself never sleeps.
 */
@Timeout(LockClientContract.SECONDS_PER_TEST)
public abstract class LockClientContract extends WatchContract {
    static final int SECONDS_PER_TEST = 60;

    /** For subclasses. */
    protected LockClientContract() {}

    /** Creates an empty space of locks. Called before each test. The suite closes the space. */
    @Override
    protected abstract ContractBackend openBackend();
}

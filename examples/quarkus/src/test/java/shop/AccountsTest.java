package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.test.TestLocks;
import io.quarkus.test.Mock;
import io.quarkus.test.junit.QuarkusTest;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTest
class AccountsTest {
    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    @Mock
    @Produces
    @Singleton
    static LockClient client() {
        return LOCKS.client();
    }

    @Inject
    Accounts accounts;

    @Inject
    LockClient bean;

    @Test
    void chargesAnAccount() throws Exception {
        long before = accounts.balance(2);
        accounts.charge(2, 30);
        assertEquals(before - 30, accounts.balance(2));
    }

    @Test
    void aLostLockRollsBack() throws Exception {
        long before = accounts.balance(2);
        try (Lease lease = LOCKS.client().lock("account/2").acquire()) {
            LOCKS.lose("account/2", LossReason.SERVER_UNREACHABLE);
            assertThrows(LeaseLostException.class, () -> accounts.withdraw(2, 30, lease));
        }
        assertEquals(before, accounts.balance(2));
    }

    @Test
    void theBeanHasTheLocksOfTheTest() throws Exception {
        try (Lease lease = LOCKS.client().lock("account/2").acquire()) {
            assertTrue(bean.lock(lease.name()).tryAcquire().isEmpty());
        }
    }
}

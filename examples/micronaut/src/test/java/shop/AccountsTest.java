package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.test.TestLocks;
import io.micronaut.test.annotation.MockBean;
import io.micronaut.test.extensions.junit5.annotation.MicronautTest;
import jakarta.inject.Inject;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@MicronautTest(transactional = false)
class AccountsTest {
    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    @MockBean(LockClient.class)
    LockClient client() {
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

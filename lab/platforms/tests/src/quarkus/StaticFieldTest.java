package quarkus;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.claviger.test.TestLocks;
import io.quarkus.test.junit.QuarkusTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTest
class StaticFieldTest {
    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    @Test
    void releasesItsLock() {
        LOCKS.client().lock("released").tryAcquire().orElseThrow().release();
    }

    @Test
    void leavesALock() {
        assertTrue(LOCKS.client().lock("left").tryAcquire().isPresent());
    }
}

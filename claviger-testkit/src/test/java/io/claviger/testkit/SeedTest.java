package io.claviger.testkit;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.testkit.engine.EventConditions.finishedWithFailure;
import static org.junit.platform.testkit.engine.TestExecutionResultConditions.message;

import io.claviger.fixtures.Seed;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.platform.testkit.engine.EngineTestKit;

class SeedTest {
    /** Only the test below runs this class. */
    @ExtendWith(Seed.class)
    static class Sample {
        @Test
        void fails() {
            throw new IllegalStateException("two holders");
        }

        @Test
        void isSkipped() {
            Assumptions.abort();
        }
    }

    @Test
    void aFailureNamesItsSeedAndItsCause_andASkipStaysOne() {
        EngineTestKit.engine("junit-jupiter")
                .selectors(selectClass(Sample.class))
                .execute()
                .testEvents()
                .assertStatistics(tests -> tests.failed(1).aborted(1))
                .assertEventsMatchLoosely(finishedWithFailure(message(
                        "with -Dclaviger.seed=" + Seed.VALUE + ": java.lang.IllegalStateException: two holders")));
    }
}

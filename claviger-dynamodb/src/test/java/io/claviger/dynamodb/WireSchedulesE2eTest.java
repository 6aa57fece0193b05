package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.dynamodb.locks.ParallelTrials;
import io.claviger.fixtures.Seed;
import io.claviger.testkit.Effort;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Clients acquire, hold, hand off and release locks while an eighth of the requests meets a fault: S1, S3, S7, L3, and
 * in the layout with records K2 to K4.
 *
 * <p>{@code -Dclaviger.seed=N} replays a seed. It determines the steps of the clients and the faults. Which request
 * meets which fault also depends on the machine, so a replay may need several attempts.
 */
@SuppressWarnings("MemberName")
@Tag("random")
@Tag("full") // runs for some seconds
@ExtendWith(Seed.class)
class WireSchedulesE2eTest {
    private static final Duration LEASE = Duration.ofMillis(1_500);
    private static final Duration LENGTH = Duration.ofSeconds(Effort.times(6));

    /** A busy machine may take longer until there are enough grants. */
    private static final Duration LONGEST = LENGTH.plusSeconds(30);

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int PERCENT = 12;
    private static final int ENOUGH = 50;
    private static final int MANY_KINDS = 7;

    private static ParallelTrials<DynamoLayout> trials;

    @BeforeAll
    static void begin() {
        List<DynamoLayout> layouts = List.of(DynamoLayout.values());
        trials = new ParallelTrials<>(layouts.size(), layouts, WireSchedulesE2eTest::run);
    }

    @AfterAll
    static void end() {
        trials.close();
    }

    @ParameterizedTest
    @EnumSource
    void S1_S3_S7_S8_clientsOverARoughWireBreakNoRule(DynamoLayout layout) {
        trials.check(layout);
    }

    private static void run(DynamoLayout layout) throws InterruptedException {
        try (FaultyEmulatorTable wire = new FaultyEmulatorTable(layout, LEASE)) {
            // Gives each layout its own schedule.
            long own = Seed.VALUE ^ layout.name().hashCode();
            ContendingClients crowd = new ContendingClients(wire, LEASE, own);
            wire.faults.always(DynamoFault.random(own, PERCENT, LEASE));
            crowd.run(LENGTH, LONGEST, ENOUGH);
            wire.faults.heal();
            wire.faults.awaitArrivals(TIMEOUT);
            crowd.judge(wire.smooth(), TIMEOUT);
            assertThat(crowd.grants()).as("the schedule comes to something").isGreaterThan(ENOUGH / 2);
            assertThat(wire.faults.incidents().stream()
                            .map(incident -> incident.fault.name())
                            .distinct())
                    .as("accidents really happened, and many kinds of them")
                    .hasSizeGreaterThanOrEqualTo(MANY_KINDS);
        }
    }
}

package io.claviger.server.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.testkit.Effort;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs whole clusters through accidents, each from one seed. */
class RaftSimulationTest {
    private static final int EVENTS = 400;

    private static void run(long firstSeed, long runs) {
        int commands = 0;
        for (long seed = firstSeed; seed < firstSeed + runs; seed++) {
            try {
                SimulatedCluster cluster = new SimulatedCluster(seed, 3 + (int) (seed % 3));
                for (int i = 0; i < EVENTS; i++) {
                    cluster.disturb();
                }
                cluster.recover();
                commands += cluster.commands();
            } catch (Throwable failure) {
                throw new AssertionError("seed " + seed, failure);
            }
        }
        assertThat(commands).isGreaterThan((int) runs * 50);
    }

    @Test
    void S12_confirmedEntriesSurviveEveryAccident() {
        run(1, 300);
    }

    @Test
    void aLeaderIsElectedAlsoWithSlowDisks() {
        for (long seed = 1; seed <= 20; seed++) {
            assertThat(new SimulatedCluster(seed, 3).replacesLeader(1_500, 60_000))
                    .as("seed %d", seed)
                    .isTrue();
        }
    }

    @Test
    @Tag("full")
    void S12_confirmedEntriesSurviveEveryAccident_fromRandomSeeds() {
        run(new SplittableRandom().nextInt(1_000_000_000), Effort.times(1_000));
    }
}

package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.ClusterConfig;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ElectionTimeoutPolicyTest {
    private long nowNanos = -7;
    private final ElectionTimeoutPolicy timeout =
            new ElectionTimeoutPolicy(ClusterConfig.DEFAULT_ELECTION_TIMEOUT, () -> nowNanos);

    @Test
    void aLeaderThatPausesForASecondKeepsItsTime() {
        timeout.ledBy("a-1");
        nowNanos += 1_000_000_000;
        timeout.disconnected("b-1");
        assertThat(timeout.millis()).isEqualTo(1_500);
        assertThat(timeout.leaderlessNanos()).isZero();
        nowNanos += 1_000_000_000;
        assertThat(timeout.millis()).isEqualTo(ElectionTimeoutPolicy.LEADER_LOST_MILLIS);
    }

    @Test
    void L7_aClosedConnectionShortensTheTimeout_untilALeaderCalls() {
        timeout.ledBy("a-1");
        timeout.disconnected("a-1");
        nowNanos += 5;
        assertThat(timeout.millis()).isEqualTo(ElectionTimeoutPolicy.LEADER_LOST_MILLIS);
        assertThat(timeout.leaderlessNanos()).isEqualTo(5);
        timeout.ledBy("a-1");
        assertThat(timeout.millis()).isEqualTo(1_500);
    }

    @Test
    void aSlowVoteWidensTheDelayOfThisElection() {
        timeout.voted(300_000_000);
        assertThat(timeout.millis()).isEqualTo(ElectionTimeoutPolicy.VOTING_MILLIS);
        assertThat(timeout.delayMillis()).isEqualTo(3_000);
        timeout.ledBy("a-1");
        assertThat(timeout.delayMillis()).isEqualTo(ElectionTimeoutPolicy.DELAY_MILLIS);
    }

    @Test
    void aLongerTimeoutKeepsASilentLeader_andGivesTheVotesMoreTime() {
        ElectionTimeoutPolicy slow = new ElectionTimeoutPolicy(Duration.ofSeconds(6), () -> nowNanos);
        slow.ledBy("a-1");
        nowNanos += 5_000_000_000L;
        assertThat(slow.millis()).isEqualTo(6_000);
        slow.voted(1);
        assertThat(slow.millis()).isEqualTo(2_000);
        assertThat(slow.delayMillis()).isEqualTo(1_000);
    }
}

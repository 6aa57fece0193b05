package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Chooses the next leader by the disks, in virtual time. */
class DiskAwareLeaderPolicyTest {
    private static final Member B = new Member("b-1", new ServerAddress("b", 1));
    private static final Member C = new Member("c-1", new ServerAddress("c", 1));
    private static final List<Member> MEMBERS = List.of(new Member("a-1", new ServerAddress("a", 1)), B, C);

    private long nowNanos = -7;
    private DiskState own = DiskState.READY;
    private final PeerContactTracker contacts = new PeerContactTracker(() -> nowNanos);
    private final DiskAwareLeaderPolicy succession = new DiskAwareLeaderPolicy(() -> nowNanos, contacts, () -> own);

    /** Lets the others answer for some time. Returns the transfers that the leader begins. */
    private List<Member> transfers(int millis, DiskState b, DiskState c) {
        List<Member> chosen = new ArrayList<>();
        for (int i = 0; i < millis; i += 100) {
            nowNanos += 100_000_000;
            contacts.recordResponse(B.peer(), 1_000, b);
            contacts.recordResponse(C.peer(), 999, c);
            succession.successor(MEMBERS, 1_000).ifPresent(chosen::add);
        }
        return chosen;
    }

    @Test
    void aFullLeaderPassesOnAsSoonAsAnotherDiskHasSpace_andRepeatsThatRarely() {
        own = DiskState.FULL;
        assertThat(transfers(60_000, DiskState.FULL, DiskState.HANGING)).isEmpty();
        assertThat(transfers(1_000, DiskState.FULL, DiskState.READY)).containsExactly(C);
        assertThat(transfers(5_000, DiskState.READY, DiskState.READY)).containsExactly(B);
    }

    @Test
    void disksThatStallTogetherCauseNoTransfer() {
        assertThat(transfers(1_000, DiskState.READY, DiskState.READY)).isEmpty();
        own = DiskState.HANGING;
        assertThat(transfers(200, DiskState.READY, DiskState.READY)).isEmpty();
        assertThat(transfers(10_000, DiskState.HANGING, DiskState.HANGING)).isEmpty();
    }

    @Test
    void aFullMemberTakesOverOnlyIfNoBetterOneAnswers() {
        transfers(100, DiskState.FULL, DiskState.READY);
        assertThat(contacts.bestSuccessor(MEMBERS)).contains(C);
        assertThat(succession.mayTakeOver(B, MEMBERS)).isFalse();
        assertThat(succession.mayTakeOver(C, MEMBERS)).isTrue();
        nowNanos += 1_000_000_000;
        contacts.recordResponse(B.peer(), 0, DiskState.FULL);
        assertThat(contacts.bestSuccessor(MEMBERS)).contains(B);
        assertThat(succession.mayTakeOver(B, MEMBERS)).isTrue();
        assertThat(contacts.silentMillis(C.peer())).isEqualTo(1_000);
        assertThat(contacts.of(B.peer()).matchIndex()).isEqualTo(1_000);
    }

    @Test
    void aFullNodeStandsForElectionOnlyAfterTheOthersCould() {
        assertThat(succession.mayCampaign(0)).isTrue();
        own = DiskState.FULL;
        assertThat(succession.mayCampaign(1_000_000_000L)).isFalse();
        assertThat(succession.mayCampaign(3_000_000_000L)).isTrue();
    }
}

package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Decides in virtual time whether the leader a refuses new data. */
class QuorumDiskSpaceMonitorTest {
    private long nowNanos = -7;
    private long stored = 100;
    private boolean refuses;
    private final PeerContactTracker contacts = new PeerContactTracker(() -> nowNanos);
    private final QuorumDiskSpaceMonitor space =
            new QuorumDiskSpaceMonitor("a-1", () -> nowNanos, contacts, full -> refuses = full);

    private static List<Member> members(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new Member((char) ('a' + i) + "-1", new ServerAddress("host", i + 1)))
                .toList();
    }

    /** Lets the followers be in these states for 5 s, while the leader writes. */
    private void pass(String followers) {
        String[] states = followers.split(" ", -1);
        List<Member> members = members(states.length + 1);
        for (int i = 0; i < 50; i++) {
            nowNanos += 100_000_000;
            stored++;
            for (int node = 0; node < states.length; node++) {
                String peer = members.get(node + 1).peer();
                switch (states[node]) {
                    case "ready" -> contacts.recordResponse(peer, stored, DiskState.READY);
                    case "full" -> contacts.recordResponse(peer, stored, DiskState.FULL);
                    case "slow" -> contacts.recordResponse(peer, stored - 5, DiskState.HANGING);
                    case "hangs" -> contacts.recordResponse(peer, 0, DiskState.HANGING);
                    case "lags" -> contacts.recordResponse(peer, 0, DiskState.READY);
                    default -> assertThat(states[node]).isEqualTo("down");
                }
            }
            space.observe(List.of(members), stored);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "ready ready, false",
        "full ready, false",
        "full slow, false",
        "full full, true",
        "full down, true",
        "full hangs, true",
        "full lags, true",
        "ready down, false",
        "hangs down, false",
        "full ready ready, false",
        "full full ready, true",
        "full full ready ready, false",
        "full down ready ready, false",
        "full full full ready, true",
        "full down down ready, true"
    })
    void L20_theLeaderRefusesExactlyIfTheMajorityNeedsAFullDisk(String followers, boolean isFull) {
        pass(followers);
        assertThat(refuses).isEqualTo(isFull);

        pass(followers.replace("full", "ready"));
        assertThat(refuses).isFalse();
    }

    @Test
    void L20_aDiskWhoseReserveIsUsedUpStaysFull_untilItConfirmsEntries() {
        pass("full ready");
        pass("hangs down");
        assertThat(refuses).isTrue();
        assertThat(contacts.diskFault("b-1")).isEqualTo(DiskState.FULL);

        pass("slow down");
        assertThat(refuses).isFalse();
    }

    @Test
    void theFormerMembersOfAChangeCountToo_andOnlyForTheLeader() {
        pass("full full ready ready");
        space.observe(List.of(members(5), members(3)), stored);
        assertThat(refuses).isTrue();

        space.observe(List.of(), stored);
        assertThat(refuses).isFalse();
    }

    @Test
    void theLeadersOwnDiskCountsWhateverTheOthersHave() {
        pass("full full");
        space.ownDiskFull(true);
        pass("ready ready");
        assertThat(refuses).isTrue();

        pass("full full");
        space.ownDiskFull(false);
        assertThat(refuses).isTrue();
    }
}

package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests when a new node keeps pace, and when the leader gives up, in steps of a second. */
class NewMemberCatchUpTrackerTest {
    private static final Member NODE = new Member("d-1", new ServerAddress("lock4", 7660));

    private long nanos;
    private final PeerContactTracker contacts = new PeerContactTracker(() -> nanos);
    private final NewMemberCatchUpTracker catchUp = new NewMemberCatchUpTracker(NODE, contacts, () -> nanos);

    private void second(long last, long stored) {
        nanos += TimeUnit.SECONDS.toNanos(1);
        contacts.recordResponse(NODE.peer(), stored, DiskState.READY);
        catchUp.observe(last);
    }

    @Test
    void theNodeMayLackOnlyRecentEntriesThatCameAfterTheStart() {
        second(5_000, 0);
        assertThat(catchUp.margin()).isZero();
        for (int i = 1; i <= 10; i++) {
            second(5_000 + 1_000 * i, 0);
            assertThat(catchUp.margin()).isEqualTo(1_000 * Math.min(i, NewMemberCatchUpTracker.MAX_LAG_SECONDS));
        }
        for (int i = 0; i < NewMemberCatchUpTracker.MAX_LAG_SECONDS; i++) {
            second(15_000, 0);
        }
        assertThat(catchUp.margin()).isZero();
    }

    @Test
    void aNodeThatFallsBehindIsGivenUp() {
        for (int i = 1; i <= NewMemberCatchUpTracker.STALL_TIMEOUT_SECONDS; i++) {
            second(100L * i, 50L * i);
            assertThat(catchUp.problem()).isEmpty();
        }
        second(4_600, 2_300);
        assertThat(catchUp.problem().orElseThrow()).startsWith("lags by 2300 entries. It has come no closer for 45 s");
    }

    @Test
    void aSilentNodeIsGivenUp() {
        second(100, 0);
        nanos += TimeUnit.SECONDS.toNanos(NewMemberCatchUpTracker.SILENCE_TIMEOUT_SECONDS - 1);
        assertThat(catchUp.text()).isEqualTo("does not answer");
        assertThat(catchUp.problem()).isEmpty();
        nanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(catchUp.problem().orElseThrow()).contains("has not answered for 20 s", "lock4:7660");
    }

    @Test
    void aLongDownloadIsProgress_butNotForEver() {
        long seconds = TimeUnit.MINUTES.toSeconds(NewMemberCatchUpTracker.TOTAL_TIMEOUT_MINUTES);
        for (long i = 1; i < seconds; i++) {
            contacts.recordDownloadOffset(NODE.peer(), i << 19);
            second(100 * i, 0);
            assertThat(catchUp.problem()).isEmpty();
        }
        second(100 * seconds, 0);
        assertThat(catchUp.problem().orElseThrow())
                .startsWith("has copied 1799.5 MiB of the snapshot. It has not caught up in 60 minutes");
    }

    @Test
    void aDownloadThatAlwaysBeginsAgainIsNoProgress() {
        for (long i = 0; i < NewMemberCatchUpTracker.STALL_TIMEOUT_SECONDS + 5; i++) {
            contacts.recordDownloadOffset(NODE.peer(), (i % 3) << 20);
            second(100, 0);
        }
        assertThat(catchUp.problem().orElseThrow()).contains("no closer");
    }
}

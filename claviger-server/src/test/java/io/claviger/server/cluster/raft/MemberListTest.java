package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;
import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.raft.MemberList.PendingChange;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests when a read may be answered during a change of the members. */
class MemberListTest {
    private final PendingChange change = new PendingChange(members("a", "b", "c"), new CompletableFuture<>());

    private static List<Member> members(String... names) {
        return Stream.of(names)
                .map(name -> new Member(name, new ServerAddress(name, 7660)))
                .toList();
    }

    @Test
    void aReadDoesNotWaitWhileANewMemberCatchesUp() {
        assertThat(change.settled(members("a", "b", "c"))).isCompletedWithValue(true);
    }

    @Test
    void aReadThatOnlyTheNewMembersConfirmedWaitsForTheChange() {
        var read = change.settled(members("a", "b", "d"));
        assertThat(read).isNotDone();
        change.done().complete(Status.OK());
        assertThat(read).isCompletedWithValue(true);
    }

    @Test
    void aReadFailsWithTheChange() {
        var read = change.settled(members("a", "b", "d"));
        change.done().complete(new Status(RaftError.EPERM, "Leader stepped down"));
        assertThat(read).isCompletedWithValue(false);
    }
}

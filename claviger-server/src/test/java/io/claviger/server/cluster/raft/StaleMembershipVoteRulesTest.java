package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StaleMembershipVoteRulesTest {
    private static final Member VOTER = new Member("c-1", new ServerAddress("c", 1));

    private static RequestVoteRequest request(String candidate, boolean isPreVote) {
        return RequestVoteRequest.newBuilder()
                .setGroupId("")
                .setServerId(candidate)
                .setPeerId("c:1")
                .setTerm(7)
                .setLastLogTerm(6)
                .setLastLogIndex(99)
                .setPreVote(isPreVote)
                .build();
    }

    @Test
    void onlyTheNameOfAnUnknownCandidateChanges() {
        List<PeerId> known = Stream.of("a:1", "b:1").map(PeerId::parsePeer).toList();
        assertThat(StaleMembershipVoteRules.received(request("d:1", true), known))
                .isEqualTo(request("a:1", true));
        assertThat(StaleMembershipVoteRules.received(request("b:1", true), known))
                .isEqualTo(request("b:1", true));
    }

    /** The entry has the index 10, and the leader the term 7. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            d | false | 7 |  9 | true
            c | false | 7 |  9 | false
            d | true  | 7 |  9 | false
            d | false | 7 | 10 | false
            d | false | 6 |  0 | false
            """)
    void aNodeLearnsOfItsRemovalOnlyAfterAMajority(
            String receiver, boolean isJoint, long term, long committed, boolean isHeldBack) {
        EntryMeta.Builder entry = EntryMeta.newBuilder()
                .setType(EntryType.ENTRY_TYPE_CONFIGURATION)
                .setTerm(term)
                .addAllPeers(List.of("a", "b", "c"))
                .addAllOldPeers(isJoint ? List.of("a", "b", "c", "d") : List.of());
        AppendEntriesRequest request = AppendEntriesRequest.newBuilder()
                .setGroupId("")
                .setServerId("a")
                .setPeerId(receiver)
                .setTerm(7)
                .setPrevLogTerm(term)
                .setPrevLogIndex(9)
                .setCommittedIndex(committed)
                .addEntries(entry)
                .build();
        assertThat(StaleMembershipVoteRules.removesReceiverEarly(request)).isEqualTo(isHeldBack);
    }

    @ParameterizedTest
    @CsvSource({
        "c, 7, a, false, true",
        "a, 7, a, false, false",
        "c, 8, a, false, false",
        "c, 7, c, false, false",
        "c, 7, a, true, false"
    })
    void aNodeDeletesOnlyARemovalOfItselfFromItsOwnLastTerm(
            String votedFor, long term, String member, boolean isJoint, boolean isDeleted) {
        Function<String, PeerId> peer = name -> PeerRpcFactory.peer(new Member(name + "-1", VOTER.address()));
        RaftJournalIndex journal = new RaftJournalIndex();
        LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_CONFIGURATION);
        entry.setId(new LogId(1, 7));
        entry.setPeers(List.of(peer.apply(member)));
        entry.setOldPeers(isJoint ? List.of(peer.apply("c")) : null);
        journal.apply(1, RaftJournalIndex.encode(entry));
        journal.apply(2, new RaftJournalIndex.Vote(term, peer.apply(votedFor)).encode());

        assertThat(StaleMembershipVoteRules.ownRemoval(VOTER, journal).isPresent())
                .isEqualTo(isDeleted);
    }
}

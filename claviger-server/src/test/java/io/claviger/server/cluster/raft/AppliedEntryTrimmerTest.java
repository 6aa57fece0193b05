package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shortens a call with the entries 11 to 13, whose terms are 2, 3 and 4. */
class AppliedEntryTrimmerTest {
    private static AppendEntriesRequest call(long previous, long previousTerm, String... entries) {
        AppendEntriesRequest.Builder call = AppendEntriesRequest.newBuilder()
                .setGroupId("group")
                .setServerId("a")
                .setPeerId("b")
                .setTerm(7)
                .setPrevLogIndex(previous)
                .setPrevLogTerm(previousTerm)
                .setCommittedIndex(20);
        for (int i = 0; i < entries.length; i++) {
            call.addEntries(EntryMeta.newBuilder()
                    .setType(EntryType.ENTRY_TYPE_DATA)
                    .setTerm(previousTerm + i + 1)
                    .setDataLen(entries[i].length()));
        }
        return (entries.length == 0 ? call : call.setData(ByteString.copyFromUtf8(String.join("", entries)))).build();
    }

    @Test
    void theRestIsTheCallThatTheLeaderWouldSendAfterTheAppliedEntry() {
        AppendEntriesRequest whole = call(10, 1, "one", "three", "x");

        assertThat(AppliedEntryTrimmer.trim(whole, 11)).isEqualTo(call(11, 2, "three", "x"));
        assertThat(AppliedEntryTrimmer.trim(whole, 12)).isEqualTo(call(12, 3, "x"));
    }

    /** With the previous index 0, JRaft confirms no further entry of the follower. */
    @ParameterizedTest
    @ValueSource(longs = {13, 99})
    void aCallWithOnlyAppliedEntriesBecomesAHeartbeatOfTheSameLeader(long applied) {
        assertThat(AppliedEntryTrimmer.trim(call(10, 1, "one", "three", "x"), applied))
                .isEqualTo(call(0, 0));
    }
}

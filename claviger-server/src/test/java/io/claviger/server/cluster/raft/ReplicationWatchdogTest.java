package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicationWatchdogTest {
    private static final AppendEntriesResponse ACCEPTED =
            AppendEntriesResponse.newBuilder().setTerm(1).setSuccess(true).build();

    private long nanos;
    private final ReplicationWatchdog watch = new ReplicationWatchdog(() -> nanos);

    /** Returns what JRaft hears of five accepted heartbeats. */
    private List<String> heartbeats(long previous, long committed) {
        Message heartbeat = AppendEntriesRequest.newBuilder()
                .setPrevLogIndex(previous)
                .setCommittedIndex(committed)
                .buildPartial();
        List<String> heard = new ArrayList<>();
        InvokeCallback raft = (response, failure) ->
                heard.add(failure != null ? "lost" : ACCEPTED.equals(response) ? "ok" : "refused");
        for (int i = 0; i < 5; i++) {
            nanos += ReplicationWatchdog.STALL_NANOS / 2;
            watch.sent(heartbeat, raft).complete(ACCEPTED, null);
        }
        return heard;
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 9", "8, 9"})
    void onlyAFollowerThatLacksEntriesIsReported(long previous, long committed) {
        assertThat(heartbeats(9, 9)).containsOnly("ok");
        assertThat(heartbeats(previous, committed)).containsExactly("ok", "ok", "lost", "refused", "lost");
        assertThat(heartbeats(9, 9)).containsOnly("ok");
    }

    @Test
    void aSlowTransferIsNotDisturbed() {
        Message probe =
                AppendEntriesRequest.newBuilder().setData(ByteString.EMPTY).buildPartial();
        for (Message transfer : List.of(probe, InstallSnapshotRequest.getDefaultInstance())) {
            InvokeCallback open = watch.sent(transfer, (response, failure) -> {});
            assertThat(heartbeats(0, 9)).containsOnly("ok");
            open.complete(null, new IOException("no connection"));
            assertThat(heartbeats(0, 9)).startsWith("ok", "ok", "lost");
        }
    }
}

package io.claviger.server.cluster.raft;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.NodeManager;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Delays the start of the first node with JRaft, as a busy machine does. */
@Tag("full")
class FounderE2eTest {
    @Test
    void aFounderWhoseStartStallsIsElectedOnce(@TempDir Path folder) throws Exception {
        TestNode earlier = new TestNode(folder, "b");
        TestNode founder = new TestNode(folder, "a");
        try {
            earlier.open().join(TestNode.GROUP);
            RaftLog log = founder.open();
            FutureTask<Boolean> start = new FutureTask<>(() -> {
                log.bootstrap(TestNode.GROUP);
                return true;
            });
            // JRaft adds the node to this list between the start of its timer and its own election.
            synchronized (NodeManager.getInstance().getNodesByGroupId(JRaftGlobalSettings.GROUP)) {
                new Thread(start).start();
                Thread.sleep(2L * (ElectionTimeoutPolicy.VOTING_MILLIS + ElectionTimeoutPolicy.DELAY_MILLIS));
                assertThat(start).isNotDone();
                assertThat(founder.leaderships).hasValue(0);
            }
            start.get();
            await("a leader").until(founder::serves);
        } finally {
            founder.end();
            earlier.end();
        }
    }
}

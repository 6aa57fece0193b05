package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.LeaderChangeContext;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.durable.ReplicatedEngineState;
import io.claviger.server.log.UserFacingIOException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the entries that JRaft has committed, and reports the changes of the leader. One thread of JRaft calls it.
 */
final class RaftStateMachine extends StateMachineAdapter implements RaftSnapshotter.LiveState {
    /** The name of the file of a snapshot that contains the engine. */
    static final String STATE_FILE = "state";

    private final ReplicatedEngineState replica;
    private final PendingEntries pending;
    private final RaftSnapshotter snapshotter;
    private final LeaderTracker leaderTracker;
    private final Consumer<Throwable> failureHandler;

    /** The index of the last entry in the state. JRaft repeats entries when its node is opened again. */
    private volatile long applied;

    /**
     * Creates the machine.
     *
     * @param failureHandler is notified when the log has failed, with the cause
     */
    RaftStateMachine(
            ReplicatedEngineState replica,
            PendingEntries pending,
            RaftSnapshotter snapshotter,
            LeaderTracker leaderTracker,
            Consumer<Throwable> failureHandler) {
        this.replica = replica;
        this.pending = pending;
        this.snapshotter = snapshotter;
        this.leaderTracker = leaderTracker;
        this.failureHandler = failureHandler;
    }

    @Override
    public void onApply(Iterator entries) {
        for (; entries.hasNext(); entries.next()) {
            if (entries.getIndex() > applied) {
                apply(entries.getIndex(), JournalLogStorage.bytes(entries.getData()), entries.done());
            }
        }
    }

    private synchronized void apply(long index, byte[] entry, @Nullable Closure done) {
        if (!pending.takeIfNext(done)) {
            // A sequencer of this node would mistake the entry for the one that it waits for.
            replica.follow();
        }
        replica.apply(index, entry);
        applied = index;
        snapshotter.applied(entry.length);
        if (done != null) {
            done.run(Status.OK());
        }
    }

    @Override
    public synchronized boolean write(long index, OutputStream out) throws IOException {
        if (index != applied) {
            return false;
        }
        replica.writeTo(out);
        return true;
    }

    @Override
    public long applied() {
        return applied;
    }

    @Override
    public synchronized void onSnapshotSave(SnapshotWriter writer, Closure done) {
        // The last entries may name members, and so not reach this class.
        applied = Math.max(applied, writer.getCurrentMeta().getLastIncludedIndex());
        snapshotter.save((SnapshotDraft) writer, this, done);
    }

    @Override
    public synchronized boolean onSnapshotLoad(SnapshotReader reader) {
        long index = reader.load().getLastIncludedIndex();
        if (index <= applied) {
            return true;
        }
        try {
            snapshotter.load(reader, replica);
            applied = index;
            return true;
        } catch (IOException unreadable) {
            failureHandler.accept(new UserFacingIOException(
                    RefCountedSnapshot.notReadable(reader.getPath(), unreadable), unreadable));
        } catch (RuntimeException | InternalError damaged) {
            failureHandler.accept(
                    new CorruptDataException(reader.getPath() + " cannot be loaded: " + damaged.getMessage()));
        } catch (Error broken) {
            // JRaft would only log it, and wait for the snapshot for ever.
            failureHandler.accept(new UserFacingIOException(reader.getPath() + " cannot be loaded: " + broken, broken));
        }
        return false;
    }

    @Override
    public void onLeaderStart(long term) {
        leaderTracker.becomeLeader(term);
    }

    @Override
    public void onLeaderStop(Status status) {
        leaderTracker.stepDown();
    }

    @Override
    public void onStartFollowing(LeaderChangeContext change) {
        leaderTracker.follow(
                PeerRpcFactory.member(change.getLeaderId().getEndpoint()).peer(), change.getTerm());
    }

    @Override
    public void onStopFollowing(LeaderChangeContext change) {
        leaderTracker.forgetLeader();
    }

    @Override
    public void onError(RaftException broken) {
        failureHandler.accept(new IOException(broken.getStatus().getErrorMsg(), broken));
    }
}

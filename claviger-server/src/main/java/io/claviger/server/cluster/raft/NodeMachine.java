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
import io.claviger.server.durable.LoggedState;
import io.claviger.server.log.ExplainedException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Applies the entries that JRaft has confirmed, and reports the changes of the leader. One thread of JRaft calls it. */
final class NodeMachine extends StateMachineAdapter implements NodeSnapshots.Memory {
    /** The name of the file of a snapshot that contains the engine. */
    static final String FILE = "state";

    private final LoggedState replica;
    private final PendingEntries pending;
    private final NodeSnapshots snapshots;
    private final Leadership leadership;
    private final Consumer<Throwable> fail;

    /** The index of the last entry in the state. JRaft repeats entries when its node is opened again. */
    private volatile long applied;

    /**
     * Creates the machine.
     *
     * @param fail hears that the log has ended, and why
     */
    NodeMachine(
            LoggedState replica,
            PendingEntries pending,
            NodeSnapshots snapshots,
            Leadership leadership,
            Consumer<Throwable> fail) {
        this.replica = replica;
        this.pending = pending;
        this.snapshots = snapshots;
        this.leadership = leadership;
        this.fail = fail;
    }

    @Override
    public void onApply(Iterator entries) {
        for (; entries.hasNext(); entries.next()) {
            if (entries.getIndex() > applied) {
                apply(entries.getIndex(), JournalStorage.bytes(entries.getData()), entries.done());
            }
        }
    }

    private synchronized void apply(long index, byte[] entry, @Nullable Closure done) {
        if (!pending.takeIfNext(done)) {
            // A sequencer of this node would take the entry for the one that it waits for.
            replica.follow();
        }
        replica.apply(index, entry);
        applied = index;
        snapshots.applied(entry.length);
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
        snapshots.save((SnapshotDraft) writer, this, done);
    }

    @Override
    public synchronized boolean onSnapshotLoad(SnapshotReader reader) {
        long index = reader.load().getLastIncludedIndex();
        if (index <= applied) {
            return true;
        }
        try {
            snapshots.load(reader, replica);
            applied = index;
            return true;
        } catch (IOException unreadable) {
            fail.accept(new ExplainedException(KeptSnapshot.notReadable(reader.getPath(), unreadable), unreadable));
        } catch (RuntimeException | InternalError damaged) {
            fail.accept(new CorruptDataException(reader.getPath() + " cannot be loaded: " + damaged.getMessage()));
        } catch (Error broken) {
            // JRaft would only log it, and wait for the snapshot for ever.
            fail.accept(new ExplainedException(reader.getPath() + " cannot be loaded: " + broken, broken));
        }
        return false;
    }

    @Override
    public void onLeaderStart(long term) {
        leadership.begin(term);
    }

    @Override
    public void onLeaderStop(Status status) {
        leadership.end();
    }

    @Override
    public void onStartFollowing(LeaderChangeContext change) {
        leadership.follow(PortRpc.member(change.getLeaderId().getEndpoint()).peer(), change.getTerm());
    }

    @Override
    public void onStopFollowing(LeaderChangeContext change) {
        leadership.lose();
    }

    @Override
    public void onError(RaftException broken) {
        fail.accept(new IOException(broken.getStatus().getErrorMsg(), broken));
    }
}

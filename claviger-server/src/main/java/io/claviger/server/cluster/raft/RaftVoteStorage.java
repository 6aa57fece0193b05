package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import java.util.function.LongConsumer;

/**
 * Stores JRaft's term and vote in the journal. A vote needs one fsync, where JRaft's own storage needs two and fails on
 * a full disk.
 */
final class RaftVoteStorage implements RaftMetaStorage {
    private final JournalLogStorage storage;
    private final LongConsumer latencyListener;

    /**
     * Creates the view of a storage.
     *
     * @param latencyListener receives how many nanoseconds each vote took
     */
    RaftVoteStorage(JournalLogStorage storage, LongConsumer latencyListener) {
        this.storage = storage;
        this.latencyListener = latencyListener;
    }

    @Override
    public boolean setTermAndVotedFor(long term, PeerId candidate) {
        long begin = System.nanoTime();
        boolean isWritten = storage.vote(term, candidate);
        latencyListener.accept(System.nanoTime() - begin);
        return isWritten;
    }

    @Override
    public boolean setTerm(long term) {
        return setTermAndVotedFor(term, getVotedFor());
    }

    @Override
    public boolean setVotedFor(PeerId candidate) {
        return setTermAndVotedFor(getTerm(), candidate);
    }

    @Override
    public long getTerm() {
        return storage.content().vote().term();
    }

    @Override
    public PeerId getVotedFor() {
        return storage.content().vote().candidate();
    }

    @Override
    public boolean init(RaftMetaStorageOptions options) {
        return true;
    }

    @Override
    public void shutdown() {}
}

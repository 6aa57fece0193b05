package io.claviger.server.cluster.raft;

/** Remembers what a journal has reported about its disk. */
final class DiskEvents implements JournalLogStorage.DiskListener {
    volatile boolean isFull;
    volatile boolean hasFailed;

    @Override
    public void diskFull(boolean full) {
        isFull = full;
    }

    @Override
    public void failed(Throwable cause) {
        hasFailed = true;
    }
}

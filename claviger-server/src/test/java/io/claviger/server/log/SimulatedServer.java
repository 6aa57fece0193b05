package io.claviger.server.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/**
 * A server process with its log on a simulated disk. Its state is the list of all entries. Nothing runs in the
 * background: the test decides when a thread continues.
 */
final class SimulatedServer extends EntryList implements ReplicatedLog.Replica {
    static final Path DIRECTORY = Path.of("/data");
    static final int SEGMENT_BYTES = 16 << 10;

    final ManualExecutor writer = new ManualExecutor(false);
    final ManualExecutor space = new ManualExecutor(true);
    final ManualExecutor later = new ManualExecutor(true);
    final WriteAheadLog log;
    boolean diskFull;
    boolean failed;

    private SimulatedServer(SimulatedDisk disk) throws IOException {
        log = new WriteAheadLog(disk, DIRECTORY, SEGMENT_BYTES, new WalThreads(writer, space, later));
    }

    /** Starts a process, which restores the state from the disk. */
    static SimulatedServer start(SimulatedDisk disk) throws IOException {
        SimulatedServer server = new SimulatedServer(disk);
        server.log.start(server);
        return server;
    }

    /** Appends an entry. It is applied with an exclamation mark at its end, which stands for the machine time. */
    CompletableFuture<Void> append(String text) {
        return log.append((text + "?").getBytes(ISO_8859_1)).toCompletableFuture();
    }

    /** Runs the tasks of all threads until none is left. Retries after a delay do not run. */
    void run() {
        while (writer.runNext() || space.runNext()) {}
    }

    /** Stores a snapshot as a server does: from a copy of the state, which contains only the closed segments. */
    void storeSnapshot() throws IOException {
        EntryList copy = new EntryList();
        long index = log.replayClosed(0, copy);
        log.storeSnapshot(index, copy::writeTo);
    }

    @Override
    public byte[] stamp(byte[] entry) {
        byte[] stamped = entry.clone();
        stamped[entry.length - 1] = '!';
        return stamped;
    }

    @Override
    public void diskFull(boolean full) {
        diskFull = full;
    }

    @Override
    public void failed(Throwable cause) {
        failed = true;
    }
}

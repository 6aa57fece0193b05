package io.claviger.server.log;

import java.io.IOException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** A {@link SynchronousWal} on a simulated disk, for the tests of other packages. Everything runs on the test's thread. */
public final class SimulatedJournal {
    private static final int ALLOCATIONS = 5;

    private final SimulatedDisk disk = new SimulatedDisk();
    private ManualExecutor space = new ManualExecutor(true);
    private ManualExecutor later = new ManualExecutor(true);

    /** Opens the log as a new process does. */
    public SynchronousWal open() throws IOException {
        space = new ManualExecutor(true);
        later = new ManualExecutor(true);
        WalThreads threads = new WalThreads(new ManualExecutor(false), space, later);
        return new SynchronousWal(disk, SimulatedServer.DIRECTORY, SimulatedServer.SEGMENT_BYTES, threads, new Tasks());
    }

    /** A writer that waits for space gets it, unless the machine has crashed. */
    private final class Tasks extends LinkedBlockingQueue<Runnable> {
        @Override
        public Runnable poll(long timeout, TimeUnit unit) throws InterruptedException {
            if (isEmpty()) {
                allocate();
            }
            for (int i = 0; isEmpty() && i < ALLOCATIONS; i++) {
                freeDisk();
            }
            if (isEmpty() && disk.hasCrashed()) {
                throw new InterruptedException("the machine has crashed");
            }
            return remove();
        }
    }

    /** Lets the log allocate its space. */
    public void allocate() {
        while (space.runNext()) {}
    }

    public void fillDisk(long freeBytes) {
        disk.leaveFree(freeBytes);
    }

    public void freeDisk() {
        disk.leaveFree(Long.MAX_VALUE);
        later.runNext();
        allocate();
    }

    /** Writes a file beside the log. Fails if the disk is full. */
    public void writeFile(int bytes) throws IOException {
        disk.writeAtomically(SimulatedServer.DIRECTORY, "other", file -> Disk.extend(file, bytes));
    }

    public void crashAfter(int changes) {
        disk.crashAfter(changes);
    }

    public boolean hasCrashed() {
        return disk.hasCrashed();
    }

    public void failSyncAfter(int syncs) {
        disk.failSyncAfter(syncs);
    }

    /** Ends the process, at random with a power loss. */
    public void end(RandomGenerator random) {
        if (random.nextBoolean()) {
            disk.losePower(random);
        } else {
            disk.restart();
        }
    }
}

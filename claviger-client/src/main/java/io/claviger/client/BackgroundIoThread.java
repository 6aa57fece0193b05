package io.claviger.client;

import io.claviger.UnavailableException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A daemon thread for socket I/O, shared by all clients of this JVM. It writes and reads for a client while several of
 * the client's threads wait for responses. It also reads while no thread waits. So clients learn of lost locks, late
 * grants, and responses to heartbeats and asynchronous calls.
 *
 * <p>Passing a connection from one thread to another costs a wake-up. So while a single calling thread reads, this thread does not touch the
 * connection. At first it checks every few milliseconds whether the caller still reads. A caller that has read for
 * longer notifies this thread when it stops.
 */
final class BackgroundIoThread {
    /** How long a response may stay unread after a calling thread has stopped reading. */
    private static final long CHECK_INTERVAL_MILLIS = 5;

    static final long CHECK_INTERVAL_NANOS = 1_000_000 * CHECK_INTERVAL_MILLIS;

    /** After this many actions, the sockets get their turn. The actions of a client whose callers fail at once and retry never end. */
    private static final int MAX_ACTIONS_IN_A_ROW = 8;

    /** A connection that this thread watches. */
    interface SelectableStream {
        /** Reads the available bytes, unless another thread is the reader. Returns whether this thread did. */
        boolean readNow();

        /** Returns whether the background thread ignores this connection, because a calling thread reads. */
        boolean isLeftToCallers();

        void setLeftToCallers(boolean left);

        /** Sends the remaining frames, since the socket is writable again. */
        void onWritable();

        /** Returns whether a calling thread has read for so long that it will call the background thread when it stops. */
        boolean isReadForLong();

        /** Returns whether a calling thread reads, or is about to. */
        boolean isReadByCaller();
    }

    private static volatile @Nullable BackgroundIoThread instance;

    private final Selector selector = openSelector();
    private final Queue<Runnable> actions = new ConcurrentLinkedQueue<>();

    /** The connections that calling threads read. Used by this thread only. */
    private final List<SelectionKey> leftToCallers = new ArrayList<>();

    /** Used by this thread only. */
    private final SpinWaitPolicy spinWait = new SpinWaitPolicy(SpinWaitPolicy.SHARED_NANOS);

    /** Whether this thread sleeps, or is about to. Otherwise it finds a new action without a wake-up. */
    private volatile boolean sleeping;

    private final Thread thread = new Thread(this::run, "claviger-client");

    private BackgroundIoThread() {
        thread.setDaemon(true);
        thread.start();
    }

    /**
     * Returns the only instance. The first call starts the thread.
     *
     * @throws UnavailableException if the process cannot open more files. The next call tries again
     */
    static BackgroundIoThread instance() {
        BackgroundIoThread known = instance;
        return known != null ? known : start();
    }

    private static synchronized BackgroundIoThread start() {
        if (instance == null) {
            instance = new BackgroundIoThread();
        }
        return instance;
    }

    static boolean isCurrent() {
        return Thread.currentThread() == instance().thread;
    }

    /** Runs an action on this thread. */
    void execute(Runnable action) {
        actions.add(action);
        if (sleeping) {
            selector.wakeup();
            LockSupport.unpark(thread);
        }
    }

    /** Removes closed connections from the selector. Only then does the operating system close their sockets. */
    void deregisterClosed() {
        execute(() -> {
            try {
                selector.selectNow(this::ready);
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        });
    }

    /** Starts to read from a new connection. */
    void add(SelectableStream stream, SocketChannel channel) {
        execute(() -> {
            try {
                channel.register(selector, SelectionKey.OP_READ, stream);
            } catch (ClosedChannelException ended) {
                return;
            }
        });
    }

    /** Continues to send as soon as the socket is writable again. */
    void awaitWritable(SelectableStream stream) {
        execute(() -> addInterest(stream, SelectionKey.OP_WRITE));
    }

    /** Resumes reading from a connection that was left to calling threads. */
    void takeOverReading(SelectableStream stream) {
        if (stream.isLeftToCallers()) {
            execute(() -> {
                stream.setLeftToCallers(false);
                addInterest(stream, SelectionKey.OP_READ);
            });
        }
    }

    private void addInterest(SelectableStream stream, int operation) {
        for (SelectionKey key : selector.keys()) {
            if (key.attachment() == stream && key.isValid()) {
                key.interestOpsOr(operation);
            }
        }
    }

    private void run() {
        while (true) {
            try {
                awaitWork();
                for (int count = 0; count < MAX_ACTIONS_IN_A_ROW && !actions.isEmpty(); count++) {
                    run(actions.remove());
                }
                leftToCallers.removeIf(BackgroundIoThread::resumeReading);
            } catch (IOException | RuntimeException | Error failed) {
                report(failed);
            }
        }
    }

    private void awaitWork() throws IOException {
        // An application may interrupt all threads of a group. While the flag is set, this thread could not sleep.
        var unused = Thread.interrupted();
        long startNanos = System.nanoTime();
        if (!poll(startNanos)) {
            sleep();
        }
        spinWait.waited(System.nanoTime() - startNanos);
    }

    /** Polls for work without sleeping, while that is worthwhile. Returns whether it found some. */
    private boolean poll(long startNanos) throws IOException {
        while (System.nanoTime() - startNanos < spinWait.allowedNanos()) {
            if (selector.selectNow(this::ready) > 0 || !actions.isEmpty()) {
                return true;
            }
            SpinWaitPolicy.yieldCore();
        }
        return false;
    }

    private void sleep() throws IOException {
        sleeping = true;
        try {
            if (!actions.isEmpty()) {
                selector.selectNow(this::ready);
            } else if (selector.keys().isEmpty()) {
                // A JVM that exits waits 0.3 s for threads in native code, such as that of a selector.
                LockSupport.park(this);
            } else {
                // 0 means no timeout.
                selector.select(this::ready, leftToCallers.isEmpty() ? 0 : CHECK_INTERVAL_MILLIS);
            }
        } finally {
            sleeping = false;
        }
    }

    private static void run(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException | Error failed) {
            report(failed);
        }
    }

    /** A broken connection must not stop the others. Its client notices the failure when heartbeats time out. */
    private static void report(Throwable failed) {
        Thread thread = Thread.currentThread();
        try {
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failed);
        } catch (RuntimeException | Error noMemory) {
            return;
        }
    }

    private void ready(SelectionKey key) {
        SelectableStream stream = (SelectableStream) key.attachment();
        try {
            if (key.isWritable()) {
                key.interestOpsAnd(~SelectionKey.OP_WRITE);
                stream.onWritable();
            }
            if (key.isReadable() && !stream.readNow()) {
                key.interestOpsAnd(~SelectionKey.OP_READ);
                stream.setLeftToCallers(true);
                leftToCallers.add(key);
            }
        } catch (CancelledKeyException ended) {
            return;
        }
    }

    /**
     * Resumes reading from a connection that no calling thread reads. Returns whether this thread can stop checking the
     * connection.
     */
    private static boolean resumeReading(SelectionKey key) {
        SelectableStream stream = (SelectableStream) key.attachment();
        try {
            if (key.isValid() && !stream.isReadByCaller()) {
                stream.setLeftToCallers(false);
                key.interestOpsOr(SelectionKey.OP_READ);
            }
        } catch (CancelledKeyException ended) {
            return true;
        }
        return !key.isValid() || !stream.isLeftToCallers() || stream.isReadForLong();
    }

    private static Selector openSelector() {
        try {
            return Selector.open();
        } catch (IOException failed) {
            throw new UnavailableException("this process cannot open a connection: " + failed.getMessage());
        }
    }
}

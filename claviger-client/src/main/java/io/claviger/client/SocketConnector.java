package io.claviger.client;

import io.claviger.ServerAddress;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Response;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Connects over sockets, without a thread of its own for each client.
 *
 * <p><b>One caller.</b> Waking threads would take most of the time of a request. So while one thread at a time waits for responses, it writes
 * and reads the socket itself.
 *
 * <p><b>Several callers.</b> If several threads wait at once, the {@link BackgroundIoThread} writes and reads for all of them. Then one frame
 * carries many requests, and no caller has to wait until another one has woken all the others. It does the same for asynchronous calls.
 *
 * <p><b>The loop.</b> Any thread may run the queued tasks, but only one thread at a time. While a thread runs them, it is on the loop.
 * After a number of tasks it leaves the rest to the background thread, so no caller works for the others forever. With
 * several callers, the background thread runs all tasks.
 *
 * <p><b>Failures.</b> An exception in a task must not reach the thread that happens to run the task. It ends the connection instead. The
 * next connection finds out which requests were applied.
 */
final class SocketConnector implements Connector {
    /** A caller runs at most this many tasks. The background thread runs the others. */
    private static final int MAX_TASKS_IN_A_ROW = 256;

    private final @Nullable SSLContext tls;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicReference<@Nullable Thread> runner = new AtomicReference<>();

    /** Whether the background thread was requested to run the tasks, and has not begun yet. */
    private final AtomicBoolean backgroundRequested = new AtomicBoolean();

    private final SocketSharingPolicy sharing = new SocketSharingPolicy();

    /** For callers that wait for the background thread. */
    private final SpinWaitPolicy spinWait = new SpinWaitPolicy(SpinWaitPolicy.SHARED_NANOS);

    private volatile @Nullable SocketStream current;
    private volatile @Nullable Throwable broken;

    /**
     * Creates a connector that is not connected yet.
     *
     * @param tls null = no encryption
     * @throws io.claviger.UnavailableException if the process cannot open more files
     */
    SocketConnector(@Nullable SSLContext tls) {
        this.tls = tls;
        // Starts the background thread here, so that the caller of connect learns if it cannot start.
        var unused = BackgroundIoThread.instance();
    }

    // ------------------------------------------------------------------------------------------ the loop

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        // A virtual thread could lose its carrier thread while it runs the tasks, and all others would wait.
        if (BackgroundIoThread.isCurrent()
                || (!isShared() && !Thread.currentThread().isVirtual())) {
            runTasks();
        } else if (runner.get() == null) {
            // A thread that runs tasks now will find this one too.
            callBackgroundThread();
        }
    }

    /** Lets the background thread run the tasks. A client has at most one place in its queue. */
    private void callBackgroundThread() {
        if (!backgroundRequested.compareAndSet(false, true)) {
            return;
        }
        boolean posted = false;
        try {
            BackgroundIoThread.instance().execute(() -> {
                backgroundRequested.set(false);
                runTasks();
            });
            posted = true;
        } finally {
            // Without memory for this, the next caller must be able to try again.
            if (!posted) {
                backgroundRequested.set(false);
            }
        }
    }

    private void runTasks() {
        if (broken != null && !isOnLoop()) {
            endBroken();
        }
        Thread currentThread = Thread.currentThread();
        int count = 0;
        // The queue is checked again after each iteration, because a task may have arrived after the last poll.
        while (!tasks.isEmpty() && runner.compareAndSet(null, currentThread)) {
            try {
                for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                    task.run();
                    if (++count == MAX_TASKS_IN_A_ROW) {
                        break;
                    }
                }
            } catch (RuntimeException | Error failed) {
                // The failure is only stored here: after a stack overflow there may be no stack left to handle it.
                broken = failed;
            } finally {
                runner.set(null);
            }
            if (count >= MAX_TASKS_IN_A_ROW || broken != null) {
                callBackgroundThread();
                return;
            }
        }
    }

    private void endBroken() {
        Throwable failed = broken;
        SocketStream stream = current;
        broken = null;
        if (stream != null && failed != null) {
            stream.fail("a thread of this client failed: " + failed);
        }
    }

    @Override
    public boolean isOnLoop() {
        return runner.get() == Thread.currentThread();
    }

    // ------------------------------------------------------------------------------------------ waiting

    @Override
    public void await(CompletableFuture<?> future, long limitNanos) {
        if (future.isDone() || isOnLoop()) {
            return;
        }
        Thread currentThread = Thread.currentThread();
        boolean alone = sharing.beginWait();
        try {
            // A virtual thread that blocks on a socket would occupy its carrier thread.
            if (!alone || currentThread.isVirtual() || !sharing.countWaitAlone()) {
                readInBackground();
            }
            if (sharing.isSharedByFew() && !currentThread.isVirtual()) {
                pollThenSleep(future, limitNanos);
            } else {
                sleep(future, limitNanos);
            }
        } catch (InterruptedException interrupted) {
            currentThread.interrupt();
        } finally {
            sharing.endWait();
        }
    }

    private void pollThenSleep(CompletableFuture<?> future, long limitNanos) throws InterruptedException {
        long startNanos = System.nanoTime();
        long allowed = Math.min(spinWait.allowedNanos(), limitNanos);
        while (!future.isDone() && System.nanoTime() - startNanos < allowed) {
            SpinWaitPolicy.yieldCore();
        }
        if (!future.isDone()) {
            sleep(future, limitNanos == Long.MAX_VALUE ? limitNanos : limitNanos - allowed);
        }
        spinWait.waited(System.nanoTime() - startNanos);
    }

    private void sleep(CompletableFuture<?> future, long limitNanos) throws InterruptedException {
        Thread currentThread = Thread.currentThread();
        var unused = future.whenComplete((value, failure) -> wake(currentThread));
        // Lets a ForkJoinPool start another thread while this one waits. Otherwise waiting threads could block the
        // pool.
        ForkJoinPool.managedBlock(new ForkJoinPool.ManagedBlocker() {
            @Override
            public boolean isReleasable() {
                return future.isDone();
            }

            @Override
            public boolean block() {
                waitFor(future, limitNanos);
                return true;
            }
        });
    }

    @Override
    public void readInBackground() {
        if (!sharing.share()) {
            return;
        }
        SocketStream stream = current;
        if (stream != null) {
            stream.stopReader();
            BackgroundIoThread.instance().takeOverReading(stream);
        }
    }

    private void waitFor(CompletableFuture<?> future, long limitNanos) {
        long startNanos = System.nanoTime();
        while (!future.isDone() && !Thread.currentThread().isInterrupted()) {
            long left = limitNanos - (System.nanoTime() - startNanos);
            if (left <= 0) {
                return;
            }
            SocketStream stream = current;
            boolean read = !isShared() && stream != null && stream.readFor(future, left);
            if (!read && limitNanos == Long.MAX_VALUE) {
                // Without a timer, which would cost time.
                LockSupport.park(this);
            } else if (!read) {
                LockSupport.parkNanos(this, left);
            }
        }
    }

    private void wake(Thread thread) {
        if (thread != Thread.currentThread()) {
            SocketStream stream = current;
            if (stream != null) {
                stream.wakeIfReader(thread);
            }
            LockSupport.unpark(thread);
        }
    }

    @Override
    public boolean isShared() {
        return sharing.isShared();
    }

    // ------------------------------------------------------------------------------------------ connections

    @Override
    public Response screen(Response response) {
        boolean isTooOld =
                (response instanceof Response.Opened opened && opened.level() < NativeProtocol.OLDEST_SERVER_LEVEL)
                        || (response instanceof Response.Accepted accepted
                                && accepted.level() < NativeProtocol.OLDEST_SERVER_LEVEL);
        return isTooOld
                ? new Response.Closed(
                        true,
                        "this client needs a server of 0.8.0 or newer. Upgrade the server first, or all nodes of its cluster")
                : response;
    }

    @Override
    public Connector another() {
        return new SocketConnector(tls);
    }

    @Override
    public Stream open(ServerAddress server, Listener listener) {
        SocketStream stream = new SocketStream(this::execute, sharing, server, listener);
        current = stream;
        // Host name lookup and TLS handshake may take long. The executor of the callbacks is no alternative: all its
        // threads may be waiting for this connection.
        Thread dialer = new Thread(() -> stream.connect(tls), "claviger-connect");
        dialer.setDaemon(true);
        dialer.start();
        return stream;
    }

    @Override
    public void close() {
        SocketStream last = current;
        if (last != null) {
            execute(last::end);
        }
    }
}

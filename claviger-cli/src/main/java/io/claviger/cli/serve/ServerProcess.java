package io.claviger.cli.serve;

import io.claviger.cli.process.Signals;
import io.claviger.internal.text.Durations;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

/**
 * Runs a server as a process. TERM, INT and HUP start the JVM's shutdown hooks. The hook of this class closes the
 * server, while those of agents and of the flight recorder write their results.
 */
public final class ServerProcess {
    /** If a signal arrives during the start, the shutdown waits up to this long for the start. */
    private static final Duration START_LIMIT = Duration.ofSeconds(10);

    /**
     * Limit for the stop of a server after a signal. A durable server loses no confirmed change even if it is killed.
     */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(9);

    /** The exit status of a server that did not stop in time. */
    private static final int FORCED = 1;

    /** The collection of a larger heap would keep clients waiting. */
    private static final long SMALL_HEAP_BYTES = 64 << 20;

    private final Runnable atSignal;
    private final CompletableFuture<Optional<ClavigerServer>> startup = new CompletableFuture<>();
    private final CountDownLatch stopping = new CountDownLatch(1);
    private volatile boolean orderly;
    private volatile boolean closed;
    private volatile int exitStatus;

    private ServerProcess(Runnable atSignal) {
        this.atSignal = atSignal;
    }

    /**
     * Runs a server.
     *
     * <p><b>Blocks</b> until a client sends an accepted {@code .server-shutdown}, and then returns for an orderly exit.
     * After a signal the server is closed, and the JVM ends.
     *
     * @param started called once the server accepts connections
     * @param status gives the exit status after a signal
     * @throws ServerStartException if it cannot start
     */
    public static void run(ServerConfig config, Consumer<ClavigerServer> started, ToIntFunction<Signals.Kind> status)
            throws ServerStartException {
        run(config, started, () -> {}, status);
    }

    /** Runs a server like the other method. After a signal, {@code atSignal} runs before the server closes. */
    public static void run(
            ServerConfig config,
            Consumer<ClavigerServer> started,
            Runnable atSignal,
            ToIntFunction<Signals.Kind> status)
            throws ServerStartException {
        ServerProcess process = new ServerProcess(atSignal);
        process.exitOnSignal(status);
        process.startShutdownWatchdog();
        // The hook is added before the start, so that it also handles a signal during the start.
        Runtime.getRuntime().addShutdownHook(new Thread(process::stop, "stop"));
        try {
            ClavigerServer server = process.start(config);
            started.accept(server);
            shrinkHeap();
            server.terminated().toCompletableFuture().join();
            server.close();
        } finally {
            process.orderly = true;
        }
    }

    private void exitOnSignal(ToIntFunction<Signals.Kind> status) {
        try {
            Signals.handle(signal -> {
                exitStatus = status.applyAsInt(signal);
                Runtime.getRuntime().exit(exitStatus);
            });
        } catch (IllegalStateException withoutHandlers) {
            // With -Xrs, a signal ends the process at once.
        }
    }

    /** Releases the memory of the start's garbage to the system. An idle server would never collect it. */
    private static void shrinkHeap() {
        Runtime java = Runtime.getRuntime();
        if (java.totalMemory() - java.freeMemory() < SMALL_HEAP_BYTES) {
            java.gc();
        }
    }

    /**
     * Starts a thread that ends the process if the server does not stop in time. The thread starts early, because
     * memory may be missing later.
     */
    private void startShutdownWatchdog() {
        Thread watch = new Thread(
                () -> {
                    try {
                        stopping.await();
                        Thread.sleep(STOP_LIMIT.toMillis());
                    } catch (InterruptedException ended) {
                        return;
                    }
                    if (closed) {
                        // Only another hook is late, such as that of an agent whose collector is down.
                        Runtime.getRuntime().halt(exitStatus);
                    }
                    System.err.println(
                            "the server did not stop within " + Durations.format(STOP_LIMIT) + "; ending it");
                    Runtime.getRuntime().halt(FORCED);
                },
                "stop-limit");
        watch.setDaemon(true);
        watch.start();
    }

    private ClavigerServer start(ServerConfig config) throws ServerStartException {
        try {
            ClavigerServer server = ClavigerServer.start(config);
            startup.complete(Optional.of(server));
            return server;
        } finally {
            startup.complete(Optional.empty());
        }
    }

    private void stop() {
        stopping.countDown();
        if (orderly) {
            return;
        }
        atSignal.run();
        started().ifPresent(ClavigerServer::close);
        closed = true;
    }

    /** Waits for a start that is still running. It may already have created the socket file, which must be deleted. */
    private Optional<ClavigerServer> started() {
        try {
            return startup.get(START_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (ExecutionException | TimeoutException e) {
            return Optional.empty();
        }
    }
}

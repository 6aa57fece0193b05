package io.claviger.server;

import io.claviger.engine.EngineObserver;
import io.claviger.server.ServerStartException.Reason;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.history.HistoryFlushTask;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.limits.ClientNetworkKey;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.log.UserFacingIOException;
import io.claviger.server.net.NettyTransport;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.InMemorySequencer;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.wire.Version;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running server: the lock engine and a front for each protocol.
 *
 * <p>Thread-safe. Example:
 *
 * <pre>{@code
 * try (ClavigerServer server = ClavigerServer.start(ServerConfig.builder().textPort(0).build())) {
 *     server.fronts().forEach(System.out::println);
 *     server.terminated().toCompletableFuture().join();
 * }
 * }</pre>
 */
public final class ClavigerServer implements AutoCloseable {
    /** How long {@link #close()} waits for connections to end, and how long it waits for threads: 2 s each. */
    static final long CLOSE_STEP_MILLIS = 2_000;

    /** The exit status of the process after the disk or the state has failed. */
    private static final int HALTED = 70;

    private static final Logger log = LoggerFactory.getLogger(ClavigerServer.class);

    private final ConnectionSecurityGuard guard;
    private final EventLoopGroup loops;
    private final ClientFacingService service;
    private final RecordLimitLogger recordLimits = new RecordLimitLogger();
    private volatile @Nullable HistoryFlushTask historyTask;
    private final AtomicBoolean closing = new AtomicBoolean();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();

    /** Creates the sequencer for the engine's thread. */
    @FunctionalInterface
    interface SequencerFactory {
        CommandSequencer create(EventExecutor machineLoop) throws IOException;
    }

    private ClavigerServer(ConnectionSecurityGuard guard, EventLoopGroup loops, ServiceFactory serviceFactory)
            throws IOException {
        this.guard = guard;
        this.loops = loops;
        this.service = serviceFactory.create(guard, loops, this::shutdownRequested);
    }

    /** Creates the service of a server. */
    @FunctionalInterface
    private interface ServiceFactory {
        ClientFacingService create(ConnectionSecurityGuard guard, EventLoopGroup loops, Runnable shutdown)
                throws IOException;
    }

    /**
     * Starts a server. When this method returns, all fronts accept connections.
     *
     * <p><b>Blocks</b> until the state is read from the data directory and the addresses are bound, or until one of
     * these steps fails.
     *
     * <p>A server with a data directory <b>halts the process</b> when the disk fails or a log entry cannot be applied.
     * Only a restart can then find out which data is on the disk.
     *
     * @throws ServerStartException if a front cannot listen, or a file cannot be used; then nothing of the server keeps
     *     running
     */
    public static ClavigerServer start(ServerConfig config) throws ServerStartException {
        return start(config, MemoryPlan.OF_PROCESS);
    }

    /** Starts a server with the given memory plan. The state of a cluster node always uses the plan of the process. */
    static ClavigerServer start(ServerConfig config, MemoryPlan memory) throws ServerStartException {
        LockEventHistory history = new LockEventHistory(memory);
        return config.cluster().isPresent()
                ? open(
                        config,
                        memory,
                        history,
                        (guard, loops, shutdown) -> new ClusterNodeService(
                                config,
                                config.cluster().get(),
                                guard,
                                loops,
                                loops.next(),
                                shutdown,
                                history,
                                ClavigerServer::halt))
                : start(config, memory, history, machineLoop -> openState(config, memory, machineLoop, history));
    }

    /** Starts a server with the given sequencer, which the history does not observe. */
    static ClavigerServer start(ServerConfig config, SequencerFactory sequencerFactory) throws ServerStartException {
        return start(config, MemoryPlan.OF_PROCESS, new LockEventHistory(), sequencerFactory);
    }

    private static ClavigerServer start(
            ServerConfig config, MemoryPlan memory, LockEventHistory history, SequencerFactory sequencerFactory)
            throws ServerStartException {
        return open(config, memory, history, (guard, loops, shutdown) -> {
            EventExecutor machineLoop = loops.next();
            CommandSequencer sequencer = sequencerFactory.create(machineLoop);
            return new ProtocolListeners(
                    config, guard, loops, machineLoop, sequencer, shutdown, history, ClusterControl.NONE);
        });
    }

    private static ClavigerServer open(
            ServerConfig config, MemoryPlan memory, LockEventHistory history, ServiceFactory serviceFactory)
            throws ServerStartException {
        ConnectionSecurityGuard guard = openGuard(config, memory);
        EventLoopGroup loops = NettyTransport.newLoops(config.eventLoops(), "claviger");
        ClavigerServer server;
        try {
            server = new ClavigerServer(guard, loops, serviceFactory);
        } catch (IOException unusable) {
            stop(loops, guard);
            throw ServerStartException.dataUnusable(unusable);
        } catch (RuntimeException | Error failed) {
            stop(loops, guard);
            throw failed;
        }
        try {
            server.service.open();
            server.recordLimits.start(server.service, ProtocolListeners.recordLimits(guard)::read);
            if (config.console()) {
                server.startHistory(history, config);
            }
            return server;
        } catch (ServerStartException | RuntimeException | Error failed) {
            server.close();
            throw failed;
        }
    }

    private static void stop(EventLoopGroup loops, ConnectionSecurityGuard guard) {
        loops.shutdownGracefully(0, 0, TimeUnit.MILLISECONDS);
        guard.close();
    }

    private static CommandSequencer openState(
            ServerConfig config, MemoryPlan memory, EventExecutor machineLoop, LockEventHistory history)
            throws IOException {
        EngineObserver observer = config.console() ? history : EngineObserver.NONE;
        Optional<Path> directory = config.dataDirectory();
        return directory.isEmpty()
                ? new InMemorySequencer(machineLoop, observer, memory)
                : LogRecovery.start(
                        machineLoop,
                        directory.get(),
                        config.ldlm().leaseAfterRestart(),
                        ClavigerServer::halt,
                        observer,
                        memory);
    }

    private void startHistory(LockEventHistory history, ServerConfig config) {
        guard.authenticator()
                .ifPresent(check -> check.onWrongPassword(address -> history.refused(ClientNetworkKey.of(address))));
        String node = config.cluster().map(ClusterConfig::node).orElse("");
        history.started(node, "version " + Version.number() + ", " + ProtocolListeners.durability(config));
        historyTask = HistoryFlushTask.start(history, config.dataDirectory(), service.nodes());
    }

    private static void halt(Throwable cause) {
        log.error(haltMessage(cause), cause instanceof IOException ? null : cause);
        Runtime.getRuntime().halt(HALTED);
    }

    static String haltMessage(Throwable cause) {
        if (cause instanceof UserFacingIOException) {
            return "The server halts. Reason: " + cause.getMessage();
        }
        String advice = "The server halts. Start it again: it recovers everything that was confirmed";
        return cause instanceof IOException
                ? "The data directory cannot be used any more: " + cause.getMessage() + ". " + advice
                : advice;
    }

    ConnectionSecurityGuard guard() {
        return guard;
    }

    /** Returns the addresses of the open fronts. */
    public List<FrontAddress> fronts() {
        return service.fronts().stream()
                .map(front -> new FrontAddress(front.name(), front.address()))
                .toList();
    }

    /** Returns the file of the socket for administration on the same machine; empty if there is none. */
    public Optional<Path> socketFile() {
        return service.socketFile();
    }

    /**
     * Returns a stage that completes when this server is closed, by {@link #close()} or by an accepted shutdown
     * request.
     */
    public CompletionStage<Void> terminated() {
        return terminated.minimalCompletionStage();
    }

    /**
     * Stops accepting connections, ends all connections and the locks that depend on them, and stops the threads.
     * Closing twice is harmless.
     *
     * <p><b>Blocks</b> for a few seconds at most, also when another thread is closing the server. Must not be called on
     * a thread of the server.
     */
    @Override
    public void close() {
        if (closing.compareAndSet(false, true)) {
            recordLimits.close();
            HistoryFlushTask task = historyTask;
            if (task != null) {
                task.sendLastEvents();
            }
            service.close(CLOSE_STEP_MILLIS);
            if (task != null) {
                task.close();
            }
            loops.shutdownGracefully(0, CLOSE_STEP_MILLIS, TimeUnit.MILLISECONDS)
                    .awaitUninterruptibly(2 * CLOSE_STEP_MILLIS);
            guard.close();
            terminated.complete(null);
        }
        terminated.join();
    }

    private static ConnectionSecurityGuard openGuard(ServerConfig config, MemoryPlan memory)
            throws ServerStartException {
        try {
            return ConnectionSecurityGuard.open(config.security(), config.maxConnections(), memory);
        } catch (BadSecurityFileException bad) {
            throw new ServerStartException(Reason.BAD_FILE, String.valueOf(bad.getMessage()), bad);
        }
    }

    private void shutdownRequested() {
        log.info("Shutdown requested by a client");
        // Closing waits for the event loops, so it must not run on an event loop.
        new Thread(this::close, "claviger-stop").start();
    }
}

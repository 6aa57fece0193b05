package io.claviger.server;

import io.claviger.engine.Command;
import io.claviger.engine.Command.Urgency;
import io.claviger.engine.LockView;
import io.claviger.server.security.Security;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.InMemorySequencer;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** A server with a gRPC front on a free port, whose locks a test can list and revoke. */
public final class ObservedServer implements AutoCloseable {
    private static final int MAX_LOCKS = 1_000;
    private static final long PATIENCE_SECONDS = 20;

    private final CompletableFuture<CommandSequencer> sequencer = new CompletableFuture<>();
    private final ClavigerServer server;

    public ObservedServer(Security security) {
        this(security, System::nanoTime);
    }

    /** Starts a server whose engine reads the given monotonic time, in nanoseconds. */
    public ObservedServer(Security security, LongSupplier monotonic) {
        ServerConfig config = ServerConfig.builder()
                .textPort(ServerConfig.OFF)
                .grpcPort(0)
                .security(security)
                .build();
        try {
            server = ClavigerServer.start(config, executor -> {
                CommandSequencer made = new InMemorySequencer(executor, monotonic);
                sequencer.complete(made);
                return made;
            });
        } catch (ServerStartException failed) {
            throw new IllegalStateException(failed);
        }
    }

    public InetSocketAddress address() {
        return server.fronts().get(0).address();
    }

    /** Returns the locks with holders or waiters. */
    public List<LockView> locks() {
        return soon(sequencer.join().query(machine -> machine.locks("", "", MAX_LOCKS, 0)));
    }

    /** Revokes all grants of a name. */
    public void revoke(String name) {
        soon(sequencer.join().submit(new Command.Revoke(name, Optional.empty(), Urgency.WHEN_SAFE)));
    }

    /** Waits until no lock has holders or waiters. */
    public void awaitNoLocks() {
        TestWait.until(() -> locks().isEmpty());
    }

    private static <T> T soon(CompletionStage<T> stage) {
        return stage.toCompletableFuture()
                .orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    @Override
    public void close() {
        server.close();
    }
}

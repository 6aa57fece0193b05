package io.claviger.server;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.InMemorySequencer;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** A server whose engine has a clock that only the test advances. */
public final class ClockedServer implements AutoCloseable {
    /** The engine's clock takes no larger step. */
    private static final long STEP_NANOS = 1_000_000_000L;

    private final AtomicLong nanos = new AtomicLong();
    private final CompletableFuture<CommandSequencer> sequencer = new CompletableFuture<>();
    private final ClavigerServer server;

    /** Starts a server with the HTTP API. */
    public ClockedServer() throws ServerStartException {
        this(ServerConfig.builder()
                .textPort(ServerConfig.OFF)
                .grpcPort(ServerConfig.OFF)
                .httpPort(0)
                .console(true)
                .build());
    }

    public ClockedServer(ServerConfig config) throws ServerStartException {
        server = ClavigerServer.start(config, executor -> {
            sequencer.complete(new InMemorySequencer(executor, nanos::get));
            return sequencer.join();
        });
    }

    public URI uri() {
        return URI.create("http://127.0.0.1:" + server.fronts().get(0).address().getPort());
    }

    public ClavigerServer server() {
        return server;
    }

    /** Lets time pass, and ends what expires meanwhile. */
    public void advance(Duration by) {
        for (long left = by.toNanos(); left > 0; left -= STEP_NANOS) {
            nanos.addAndGet(Math.min(left, STEP_NANOS));
            submit(new Command.Tick());
        }
    }

    public Event.Reply submit(Command command) {
        return sequencer.join().submit(command).toCompletableFuture().join();
    }

    public <T> T query(Function<LockMachine, T> question) {
        return sequencer.join().query(question).toCompletableFuture().join();
    }

    @Override
    public void close() {
        server.close();
    }
}

package io.claviger.server;

import io.claviger.server.cluster.relay.Relay;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fronts that tell clients why this node cannot serve them. They are ordinary fronts without an engine, so TLS, the
 * password and the limits apply as ever. They listen on free ports, from the first client that needs them until there is a
 * leader. The relays keep the configured ports meanwhile. Thread-safe; never blocks.
 */
final class OutageFronts implements Relay.Outage {
    private static final long STEP_MILLIS = 500;
    private static final Executor THREADS = task -> new Thread(task, "claviger-outage").start();
    private static final Logger log = LoggerFactory.getLogger(OutageFronts.class);

    private final Supplier<Fronts> creating;
    private final String key;
    private @Nullable CompletableFuture<Fronts> open;
    private boolean closed;

    /**
     * Opens nothing yet.
     *
     * @param creating creates the fronts, and may block
     * @param key the key of this node for relays
     */
    OutageFronts(Supplier<Fronts> creating, String key) {
        this.creating = creating;
        this.key = key;
    }

    @Override
    public synchronized CompletionStage<Relay.Target> front(String name) {
        if (closed) {
            return CompletableFuture.failedFuture(new IllegalStateException("the server is closing"));
        }
        if (open == null || open.isCompletedExceptionally()) {
            open = CompletableFuture.supplyAsync(this::open, THREADS);
        }
        return open.thenApply(fronts -> fronts.fronts().stream()
                .filter(front -> front.name().equals(name))
                .map(front -> new Relay.Target(front.address(), key))
                .findFirst()
                .orElseThrow());
    }

    private Fronts open() {
        Fronts fronts = creating.get();
        try {
            fronts.open();
            return fronts;
        } catch (ServerStartException failed) {
            log.warn("This node cannot tell its clients why it has no leader: {}", failed.getMessage());
            fronts.close(STEP_MILLIS);
            throw new CompletionException(failed);
        }
    }

    /** Closes the fronts until they are needed again. The result completes when they are closed. */
    synchronized CompletableFuture<?> end() {
        CompletableFuture<Fronts> former = open;
        open = null;
        return former == null
                ? CompletableFuture.completedFuture(null)
                : former.thenAcceptAsync(fronts -> fronts.close(STEP_MILLIS), THREADS)
                        .exceptionally(notOpened -> null);
    }

    /** Like {@link #end}, for ever. */
    synchronized CompletableFuture<?> close() {
        closed = true;
        return end();
    }
}

package io.claviger.server;

import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.EngineObserver;
import io.claviger.server.durable.DiskFaults;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.wire.ResourceShortage;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A durable server with all listeners, whose resources a test can fill and free. */
public final class FullServer implements AutoCloseable {
    private final CompletableFuture<CommandSequencer> sequencer = new CompletableFuture<>();
    private final ClavigerServer server;

    public FullServer(Path data, LdlmConfig ldlm) throws ServerStartException {
        ServerConfig config = ServerConfig.builder()
                .textPort(0)
                .grpcPort(0)
                .httpPort(0)
                .console(true)
                .ldlm(ldlm)
                .build();
        server = ClavigerServer.start(config, executor -> {
            sequencer.complete(LogRecovery.start(
                    executor,
                    data,
                    Duration.ofMinutes(10),
                    Throwable::printStackTrace,
                    EngineObserver.NONE,
                    MemoryPlan.OF_PROCESS));
            return sequencer.join();
        });
    }

    public InetSocketAddress text() {
        return server.fronts().get(0).address();
    }

    public InetSocketAddress http() {
        return server.fronts().get(2).address();
    }

    public void fill(ResourceShortage resource) {
        DiskFaults.setFull(sequencer.join(), resource == ResourceShortage.DISK);
        limit(
                resource == ResourceShortage.RECORDS ? 0 : EngineLimits.MAX_RECORD_BYTES,
                resource == ResourceShortage.MEMORY ? 0 : Long.MAX_VALUE);
    }

    public void free() {
        DiskFaults.setFull(sequencer.join(), false);
        limit(EngineLimits.MAX_RECORD_BYTES, Long.MAX_VALUE);
    }

    /** Sets the memory limits, and waits until they and all earlier changes are applied. */
    public void limit(long recordBytes, long allBytes) {
        sequencer
                .join()
                .submit(new Command.LimitMemory(recordBytes, allBytes))
                .toCompletableFuture()
                .join();
    }

    @Override
    public void close() {
        server.close();
    }
}

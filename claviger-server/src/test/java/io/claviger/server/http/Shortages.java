package io.claviger.server.http;

import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.EngineObserver;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.durable.DiskFaults;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.wire.ResourceShortage;
import java.nio.file.Path;
import java.time.Duration;

/** Fills and frees the resources of a {@link TestServer} that has the {@link #durable} sequencer. */
final class Shortages {
    private Shortages() {}

    static TestServer.SequencerFactory durable(Path data) {
        return loop -> LogRecovery.start(
                loop,
                data,
                Duration.ofMinutes(10),
                Throwable::printStackTrace,
                EngineObserver.NONE,
                MemoryPlan.OF_PROCESS);
    }

    static void fill(TestServer server, ResourceShortage resource) {
        DiskFaults.setFull(server.sequencer(), resource == ResourceShortage.DISK);
        limit(
                server,
                resource == ResourceShortage.RECORDS ? 0 : EngineLimits.MAX_RECORD_BYTES,
                resource == ResourceShortage.MEMORY ? 0 : Long.MAX_VALUE);
    }

    static void free(TestServer server) {
        DiskFaults.setFull(server.sequencer(), false);
        limit(server, EngineLimits.MAX_RECORD_BYTES, Long.MAX_VALUE);
    }

    /** Sets the memory limits, and waits until they and all earlier changes are applied. */
    static void limit(TestServer server, long recordBytes, long allBytes) {
        server.submit(new Command.LimitMemory(recordBytes, allBytes));
    }
}

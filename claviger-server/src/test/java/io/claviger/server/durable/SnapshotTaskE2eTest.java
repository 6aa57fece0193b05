package io.claviger.server.durable;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.log.SnapshotTask;
import io.claviger.server.log.WriteAheadLog;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a snapshot is stored while the server continues, and that it restores the same state as the log. */
class SnapshotTaskE2eTest {
    private static final int VALUE_BYTES = 300_000;
    private static final int RECORDS = 70;

    @TempDir
    private Path folder;

    private final DefaultEventExecutor loop = new DefaultEventExecutor();

    private ReplicatedSequencer start(WriteAheadLog log) throws Exception {
        return LogRecovery.start(
                loop,
                loop::inEventLoop,
                new EventLoopTimeSource(loop),
                log,
                Duration.ofMinutes(10),
                broken -> {},
                EngineObserver.NONE);
    }

    @Test
    @Timeout(60)
    void S12_aSnapshotReplacesTheLog() throws Exception {
        byte[] before;
        try (WriteAheadLog log = WriteAheadLog.open(folder)) {
            ReplicatedSequencer sequencer = start(log);
            sequencer.submit(
                    new Command.OpenSession(1, SessionKind.TIMED, 600_000_000_000L, new OwnerKey(1, 1), "client"));
            for (int i = 0; i < RECORDS; i++) {
                Bytes value = Bytes.copyOf(new byte[VALUE_BYTES]);
                sequencer
                        .submit(new Command.PutRecord(
                                Origin.unnumbered(1), "k" + i % 7, value, 0, Command.ANY_VERSION, Optional.empty()))
                        .toCompletableFuture()
                        .join();
            }
            SnapshotTask.start(log, 0, ReplayedState::new);
            await().until(() -> snapshots() > 0);
            before = snapshot(sequencer);
        }
        try (WriteAheadLog log = WriteAheadLog.open(folder)) {
            assertThat(snapshot(start(log))).isEqualTo(before);
        } finally {
            loop.shutdownGracefully(0, 0, java.util.concurrent.TimeUnit.SECONDS);
        }
    }

    private static byte[] snapshot(ReplicatedSequencer sequencer) {
        return sequencer.query(LockMachine::snapshot).toCompletableFuture().join();
    }

    private long snapshots() throws Exception {
        try (Stream<Path> files = Files.list(folder.resolve("snapshot"))) {
            return files.filter(file -> file.getFileName().toString().matches("\\d+"))
                    .count();
        }
    }
}

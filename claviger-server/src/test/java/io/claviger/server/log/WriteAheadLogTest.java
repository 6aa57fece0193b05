package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/** Tests the log without failures. */
@SuppressWarnings("MemberName")
class WriteAheadLogTest {
    private final SimulatedDisk disk = new SimulatedDisk();

    @Test
    void S12_entriesAreAppliedInOrder_andAgainAfterARestart() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        server.append("a");
        server.append("b");
        server.run();
        server.append("c");
        server.run();
        assertThat(server.entries).containsExactly("a!", "b!", "c!");
        assertThat(SimulatedServer.start(disk).entries).containsExactly("a!", "b!", "c!");
    }

    @Test
    void S12_anEntryIsConfirmedAfterItsFsync_andAfterItWasApplied() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        List<String> appliedWhenConfirmed = new ArrayList<>();
        CompletableFuture<Void> confirmed =
                server.append("a").thenRun(() -> appliedWhenConfirmed.addAll(server.entries));
        assertThat(confirmed).isNotDone();
        server.run();
        assertThat(appliedWhenConfirmed).containsExactly("a!");
    }

    @Test
    void S12_aBlockTakesNoMoreSectorsThanItNeeds_asInStoredLogs() {
        int filling = WalBlockCodec.SECTOR - WalBlockCodec.HEADER - Integer.BYTES;
        WalBlockCodec format = WalBlockCodec.create();

        assertThat(format.encode(1, List.of(new byte[filling]))).hasSize(512);
        assertThat(format.encode(1, List.of(new byte[filling + 1]))).hasSize(1_024);
    }

    @Test
    void allWaitingEntriesShareOneWriteAndOneFsync() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        server.run();
        int before = disk.changes();
        for (int i = 0; i < 20; i++) {
            server.append("entry " + i);
        }
        server.run();
        assertThat(server.entries).hasSize(20);
        assertThat(disk.changes() - before).isEqualTo(2);
    }

    @Test
    void anIdleLogWritesNothing() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        server.append("a");
        server.run();
        int before = disk.changes();
        server.run();
        assertThat(server.later.runNext()).isFalse();
        assertThat(disk.changes()).isEqualTo(before);
    }

    @Test
    void S12_theLogGoesOnInANewSegment() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        fill(server, 100);
        assertThat(disk.list(SimulatedServer.DIRECTORY.resolve("log"))).hasSizeGreaterThan(3);
        assertThat(server.entries).hasSize(100);
        assertThat(SimulatedServer.start(disk).entries).isEqualTo(server.entries);
    }

    @Test
    void closingWritesTheWaitingEntries_andRefusesLaterOnes() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        CompletableFuture<Void> waiting = server.append("a");
        server.log.close();
        server.log.close();
        assertThat(waiting).isCompleted();
        assertThat(server.log.acceptsEntries()).isFalse();
        assertThat(server.append("b"))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(RejectedExecutionException.class);
        assertThatIOException()
                .isThrownBy(() -> server.log.storeSnapshot(1, server::writeTo))
                .withMessage("the log is closed");
        assertThat(SimulatedServer.start(disk).entries).containsExactly("a!");
    }

    @Test
    void anEntryThatIsTooLongIsRefused() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> server.log.append(new byte[ReplicatedLog.MAX_ENTRY_BYTES + 1]))
                .withMessageContaining("1000001 bytes");
    }

    @Test
    void S12_afterAFailedFsyncNothingIsWritten_andTheNextStartTellsWhatIsDurable() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        server.append("a");
        server.run();
        disk.failSyncAfter(0);
        CompletableFuture<Void> perhaps = server.append("b");
        server.run();
        int before = disk.changes();
        CompletableFuture<Void> refused = server.append("c");
        server.run();
        assertThat(server.failed).isTrue();
        assertThat(server.log.acceptsEntries()).isFalse();
        assertThat(disk.changes()).isEqualTo(before);
        assertThat(perhaps).isCompletedExceptionally();
        assertThat(refused).isCompletedExceptionally();
        assertThat(SimulatedServer.start(disk).entries).startsWith("a!").doesNotContain("c!");
    }

    @Test
    void aDirectoryOfANewerVersionIsRefused() throws IOException {
        SimulatedServer.start(disk);
        disk.replace(
                SimulatedServer.DIRECTORY.resolve("claviger.properties"),
                "format=3\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThatIOException()
                .isThrownBy(() -> SimulatedServer.start(disk))
                .withMessageContaining("the format is 3")
                .withMessageContaining("Start the version that wrote the directory");
    }

    /** Appends entries of 1,000 bytes, one by one. */
    static void fill(SimulatedServer server, int entries) {
        for (int i = 0; i < entries; i++) {
            server.append(i + "-" + "x".repeat(1_000));
            server.run();
        }
    }
}

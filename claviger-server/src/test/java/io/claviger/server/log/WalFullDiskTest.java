package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the log on a full disk. */
@SuppressWarnings("MemberName")
class WalFullDiskTest {
    private final SimulatedDisk disk = new SimulatedDisk();
    private final SimulatedServer server;

    WalFullDiskTest() throws IOException {
        server = SimulatedServer.start(disk);
    }

    @BeforeEach
    void fillTheDisk() {
        WriteAheadLogTest.fill(server, 20);
        disk.leaveFree(100);
    }

    @Test
    void S12_aFullDiskIsReported_andTheReserveTakesTheNextEntries() throws IOException {
        int entries = 0;
        while (!server.diskFull) {
            WriteAheadLogTest.fill(server, 1);
            entries++;
        }
        assertThat(entries).isLessThan(20);
        CompletableFuture<Void> last = server.append("last");
        for (int left = SimulatedServer.SEGMENT_BYTES; left > 0; left -= 1_500) {
            server.append("renewal");
            last = server.append("release");
            server.run();
            assertThat(last).isCompleted();
        }
        assertThat(SimulatedServer.start(disk).entries).isEqualTo(server.entries);
    }

    @Test
    void S12_theReserveTakesEntries_alsoIfTheLogHasGrownSinceTheLastSnapshot() throws IOException {
        disk.leaveFree(Long.MAX_VALUE);
        WriteAheadLogTest.fill(server, 60);
        disk.leaveFree(100);
        for (int left = 2 * SimulatedServer.SEGMENT_BYTES; left > 0; left -= 1_500) {
            CompletableFuture<Void> last = server.append("x".repeat(1_000));
            server.run();
            assertThat(last).isCompleted();
        }
    }

    @Test
    void S12_entriesWaitForSpace() throws IOException {
        CompletableFuture<Void> waiting = CompletableFuture.completedFuture(null);
        for (int i = 0; waiting.isDone(); i++) {
            waiting = server.append("x".repeat(1_000) + i);
            server.run();
        }
        assertThat(server.later.runNext()).isTrue();
        server.run();
        assertThat(waiting).isNotDone();
        disk.leaveFree(Long.MAX_VALUE);
        assertThat(server.later.runNext()).isTrue();
        server.run();
        assertThat(waiting).isCompleted();
        assertThat(server.diskFull).isFalse();
        assertThat(server.later.runNext()).isFalse();
        assertThat(SimulatedServer.start(disk).entries).isEqualTo(server.entries);
    }

    @Test
    void theReserveHasSpaceForASnapshot_whichDeletesOldSegments() throws IOException {
        disk.leaveFree(Long.MAX_VALUE);
        server.storeSnapshot();
        WriteAheadLogTest.fill(server, 15);
        disk.leaveFree(100);
        assertThat(server.log.closedBytes()).isPositive();
        server.storeSnapshot();
        assertThat(server.log.closedBytes()).isZero();
        assertThat(disk.list(SimulatedServer.DIRECTORY.resolve("log"))).doesNotContain("1");
    }
}

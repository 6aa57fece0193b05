package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests snapshots that another thread stores while the log continues. */
@SuppressWarnings("MemberName")
class WalSnapshotTest {
    private static final Path LOG = SimulatedServer.DIRECTORY.resolve("log");
    private static final Path SNAPSHOTS = SimulatedServer.DIRECTORY.resolve("snapshot");

    private final SimulatedDisk disk = new SimulatedDisk();
    private SimulatedServer server;

    WalSnapshotTest() throws IOException {
        server = SimulatedServer.start(disk);
    }

    @BeforeEach
    void writeSomeSegments() {
        WriteAheadLogTest.fill(server, 50);
    }

    @Test
    void S12_aRestartBeginsWithTheNewestSnapshot() throws IOException {
        server.storeSnapshot();
        assertThat(SimulatedServer.start(disk).entries).isEqualTo(server.entries);
    }

    @Test
    void theNewestTwoSnapshotsStay_andTheSegmentsBehindTheOlderOne() throws IOException {
        assertThat(server.log.closedBytes()).isGreaterThanOrEqualTo(3 * SimulatedServer.SEGMENT_BYTES);
        for (int i = 0; i < 3; i++) {
            server.storeSnapshot();
            assertThat(server.log.closedBytes()).isZero();
            WriteAheadLogTest.fill(server, 50);
        }
        assertThat(disk.list(SNAPSHOTS)).hasSize(2);
        long older = disk.listNumbers(SNAPSHOTS).first();
        assertThat(disk.listNumbers(LOG).first()).isEqualTo(older + 1);
    }

    @Test
    void aCopyOfTheStateIsContinuedWhereItEnded() throws IOException {
        EntryList copy = new EntryList();
        long first = server.log.replayClosed(0, copy);
        assertThat(server.log.replayClosed(first, copy)).isEqualTo(first);
        server.log.storeSnapshot(first, copy::writeTo);
        WriteAheadLogTest.fill(server, 50);
        long second = server.log.replayClosed(first, copy);
        assertThat(second).isGreaterThan(first);
        assertThat(copy.entries).isEqualTo(server.entries.subList(0, (int) second));
    }

    @Test
    void S12_aSnapshotOfTheWholeLogCanBeStoredAfterAStart() throws IOException {
        server.log.storeSnapshot(50, server::writeTo);
        server.append("last");
        server.run();
        assertThat(SimulatedServer.start(disk).entries)
                .isEqualTo(server.entries)
                .hasSize(51);
    }

    @Test
    void S12_aDamagedSnapshotIsReplacedByOlderData() throws IOException {
        for (int i = 0; i < 3; i++) {
            server.storeSnapshot();
            WriteAheadLogTest.fill(server, 50);
            damage(disk.listNumbers(SNAPSHOTS).last());
            List<String> before = server.entries;
            server = SimulatedServer.start(disk);
            server.run();
            assertThat(server.entries).isEqualTo(before);
        }
    }

    @Test
    void S12_damageOfBothSnapshotsIsRefused() throws IOException {
        server.storeSnapshot();
        WriteAheadLogTest.fill(server, 50);
        server.storeSnapshot();
        for (long index : disk.listNumbers(SNAPSHOTS)) {
            damage(index);
        }
        assertThatExceptionOfType(DamagedLogException.class)
                .isThrownBy(() -> SimulatedServer.start(disk))
                .withMessageContaining(
                        SNAPSHOTS + "/" + disk.listNumbers(SNAPSHOTS).first())
                .withMessageContaining("the checksum is wrong");
    }

    @Test
    void S12_aSnapshotThatIsNewerThanTheLogIsRefused() throws IOException {
        server.storeSnapshot();
        for (long first : disk.listNumbers(LOG).tailSet(2L)) {
            disk.delete(LOG.resolve(Long.toString(first)));
        }
        assertThatExceptionOfType(DamagedLogException.class)
                .isThrownBy(() -> SimulatedServer.start(disk))
                .withMessageContaining("is missing");
    }

    private void damage(long index) {
        disk.content(SNAPSHOTS.resolve(Long.toString(index)))[100]++;
    }
}

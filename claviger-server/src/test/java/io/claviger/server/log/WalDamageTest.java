package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests damaged files. The log either restores all confirmed entries or refuses to start. */
@SuppressWarnings("MemberName")
class WalDamageTest {
    private static final Path SEGMENT = SimulatedServer.DIRECTORY.resolve("log/1");

    /** The end of the last block. */
    private static final int END = 512 * 8;

    private final SimulatedDisk disk = new SimulatedDisk();
    private List<String> confirmed = List.of();
    private byte[] content = {};

    @BeforeEach
    void writeThreeBlocks() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        for (String text : List.of("a", "b".repeat(1_200), "\0".repeat(1_200))) {
            server.append(text);
            server.run();
        }
        confirmed = server.entries;
        content = disk.content(SEGMENT).clone();
    }

    @Test
    void S12_aChangedByteLosesNoConfirmedEntry() throws IOException {
        int refused = 0;
        for (int at = 0; at < END; at++) {
            byte[] changed = content.clone();
            changed[at] ^= 0x10;
            refused += recoversOrRefuses(changed) ? 0 : 1;
        }
        int padAndBlocks = 512 + (24 + 2) + 2 * (24 + 1_201);
        assertThat(refused).isEqualTo(padAndBlocks);
    }

    @Test
    void S12_aMissingSectorLosesNoConfirmedEntry_unlessItLooksLikeAPowerLoss() throws IOException {
        int endOfSecondBlock = 512 * 5;
        for (int at = 0; at < endOfSecondBlock; at += 512) {
            byte[] changed = content.clone();
            Arrays.fill(changed, at, at + 512, (byte) 0);
            assertThat(recoversOrRefuses(changed)).as("sector at %s", at).isFalse();
        }
    }

    /** A rest of the dropped block would look like damage behind a shorter block. */
    @Test
    void S12_aLastBlockThatLacksAnyOfItsSectorsIsDropped_andLaterEntriesSurviveARestart() throws IOException {
        int lastBlock = 512 * 5;
        for (int missing = 1; missing < 1 << 3; missing++) {
            byte[] torn = content.clone();
            for (int sector = 0; sector < 3; sector++) {
                if ((missing & 1 << sector) != 0) {
                    Arrays.fill(torn, lastBlock + 512 * sector, lastBlock + 512 * (sector + 1), (byte) 0);
                }
            }
            disk.replace(SEGMENT, torn);
            SimulatedServer server = SimulatedServer.start(disk);
            server.append("next");
            server.run();

            assertThat(SimulatedServer.start(disk).entries)
                    .as("without the sectors %s", Integer.toBinaryString(missing))
                    .containsExactly(confirmed.get(0), confirmed.get(1), "next!");
        }
    }

    @Test
    void S12_aMissingBlockBeforeAnotherOneIsRefused() throws IOException {
        SimulatedDisk other = new SimulatedDisk();
        SimulatedServer server = SimulatedServer.start(other);
        WriteAheadLogTest.fill(server, 1);
        for (String text : List.of("short", "shorter")) {
            server.append(text);
            server.run();
        }
        Arrays.fill(other.content(SEGMENT), 512 * 4, 512 * 5, (byte) 0);
        assertThatExceptionOfType(DamagedLogException.class)
                .isThrownBy(() -> SimulatedServer.start(other))
                .withMessageContaining("byte 2048");
    }

    @Test
    void S12_damageOfAllBlocksIsRefused_evenIfTheFirstIsMissing() throws IOException {
        Arrays.fill(content, 512, 1024, (byte) 0);
        content[1024]++;
        content[512 * 5]++;
        assertThat(recoversOrRefuses(content)).isFalse();
    }

    @Test
    void S12_aSegmentOfOtherEntriesIsRefused() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        WriteAheadLogTest.fill(server, 50);
        Path last = SimulatedServer.DIRECTORY.resolve("log/"
                + disk.listNumbers(SimulatedServer.DIRECTORY.resolve("log")).last());
        disk.replace(last, content);
        assertThatExceptionOfType(DamagedLogException.class)
                .isThrownBy(() -> SimulatedServer.start(disk))
                .withMessageContaining(last + " is damaged at byte 512");
    }

    @Test
    void S12_aCutFileIsRefused() {
        for (int length = 0; length < content.length; length++) {
            disk.replace(SEGMENT, Arrays.copyOf(content, length));
            assertThatExceptionOfType(DamagedLogException.class)
                    .isThrownBy(() -> SimulatedServer.start(disk))
                    .withMessage("/data/log/1 is damaged at byte " + length + ": it should have 16384 bytes");
        }
    }

    @Test
    void S12_theMessageNamesTheFirstDamagedBlock() {
        content[512 * 2 + 30]++;
        disk.replace(SEGMENT, content);
        assertThatExceptionOfType(DamagedLogException.class)
                .isThrownBy(() -> SimulatedServer.start(disk))
                .withMessageContaining("/data/log/1 is damaged at byte 1024");
    }

    @Test
    void S12_aMissingFileIsRefused() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        WriteAheadLogTest.fill(server, 50);
        disk.delete(SimulatedServer.DIRECTORY.resolve("log/1"));
        assertThatExceptionOfType(DamagedLogException.class)
                .isThrownBy(() -> SimulatedServer.start(disk))
                .withMessageContainingAll("log/1", "missing");
        disk.delete(SimulatedServer.DIRECTORY.resolve("claviger.properties"));
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> SimulatedServer.start(disk))
                .withMessageContaining("no claviger.properties");
    }

    @Test
    void S12_aMissingNewestSegmentIsRefused() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        while (disk.listNumbers(SimulatedServer.DIRECTORY.resolve("log")).size() < 3) {
            WriteAheadLogTest.fill(server, 50);
        }
        disk.restart();
        disk.delete(SimulatedServer.DIRECTORY
                .resolve("log")
                .resolve(disk.listNumbers(SimulatedServer.DIRECTORY.resolve("log"))
                        .last()
                        .toString()));
        assertThatExceptionOfType(DamagedLogException.class)
                .isThrownBy(() -> SimulatedServer.start(disk))
                .withMessageContaining("the segment after it is missing");
    }

    /** With a known pad, a client could write a value that looks like a block. */
    @Test
    void S12_eachSegmentHasAPadOfItsOwn() {
        assertThat(WalBlockCodec.create().pad())
                .isNotEqualTo(WalBlockCodec.create().pad());
    }

    @Test
    void S12_anEntryThatFillsItsBlockExactlyIsNotTakenForTheEndOfItsSegment() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        int room = WalBlockCodec.maxBytes(SimulatedServer.SEGMENT_BYTES) - WalBlockCodec.HEADER;
        server.append("x".repeat(room - WalBlockCodec.size(new byte[1])));
        server.run();

        assertThat(SimulatedServer.start(disk).entries).hasSize(confirmed.size() + 1);
    }

    @Test
    void S12_aSnapshotThatIsCutOrHasTheNameOfAnotherEntryIsNotUsed() throws IOException {
        SimulatedServer server = SimulatedServer.start(disk);
        server.log.storeSnapshot(confirmed.size(), server::writeTo);
        Path snapshots = SimulatedServer.DIRECTORY.resolve("snapshot");
        Path stored = snapshots.resolve(Integer.toString(confirmed.size()));
        byte[] intact = disk.content(stored).clone();

        disk.replace(stored, new byte[Long.BYTES - 1]);
        assertThat(SimulatedServer.start(disk).entries).isEqualTo(confirmed);

        disk.replace(stored, intact);
        disk.rename(stored, snapshots.resolve("1"));
        assertThat(SimulatedServer.start(disk).entries).isEqualTo(confirmed);
    }

    /** Returns false if the log refuses to start. */
    private boolean recoversOrRefuses(byte[] segment) throws IOException {
        disk.replace(SEGMENT, segment);
        try {
            assertThat(SimulatedServer.start(disk).entries).isEqualTo(confirmed);
            return true;
        } catch (DamagedLogException refused) {
            assertThat(disk.content(SEGMENT)).as("the evidence").isEqualTo(segment);
            return false;
        }
    }
}

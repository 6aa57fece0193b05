package io.claviger.server.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DataDirectoryUpgradeTest {
    private static final int SEGMENT_BYTES = 8 * 1024;
    private static final Path NODE = Path.of("/node");
    private static final Path FORMER = NODE.resolve("cluster");
    private static final Path TRANSLATED = FORMER.resolve("new");
    private static final Path STATE = TRANSLATED.resolve("snapshot/1/state");
    private static final Path JOURNAL = TRANSLATED.resolve("journal");

    /** They fill two segments. */
    private static final List<String> ENTRIES =
            IntStream.range(0, 24).mapToObj(number -> number + "x".repeat(300)).toList();

    private SimulatedDisk disk = new SimulatedDisk();

    @Test
    void theDirectoryKeepsItsMember_andHasOnlyTheTranslation() throws IOException {
        writeFormat1();

        assertThat(upgrade()).isTrue();

        assertConverted(ENTRIES);
        assertThat(DataDirectoryFormat.properties(disk, NODE))
                .containsEntry("node", "a")
                .containsEntry("peer", "a-1")
                .containsEntry("group", "g");
        int changes = disk.changes();
        assertThat(upgrade()).isFalse();
        assertThat(disk.changes()).isEqualTo(changes);
    }

    @Test
    void S12_aKillOrAPowerLossAtAnyOperation_losesNothing() throws IOException {
        for (int seed = 0; seed < 6; seed++) {
            Random random = new Random(seed);
            int operation = 1;
            for (writeFormat1(); isInterrupted(operation); writeFormat1()) {
                if (seed == 0) {
                    disk.restart();
                } else {
                    disk.losePower(random);
                }
                assertOneFormatIsWhole();
                upgrade();
                assertConverted(ENTRIES);
                operation++;
            }
            assertThat(operation).isGreaterThan(30);
        }
    }

    @Test
    void S12_aPowerLossInTheAttemptAfterAKill_losesNothing() throws IOException {
        Random random = new Random(1);
        int first = 1;
        for (writeFormat1(); isInterrupted(first); writeFormat1()) {
            for (int second = 1; second <= 8; second++) {
                writeFormat1();
                isInterrupted(first);
                disk.restart();
                isInterrupted(second);
                disk.losePower(random);
                assertOneFormatIsWhole();
            }
            first++;
        }
    }

    @Test
    void S12_aPowerLossAfterTheConversion_doesNotUndoIt() throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            writeFormat1();
            upgrade();
            disk.losePower(new Random(seed));

            assertThat(upgrade()).isFalse();
            assertConverted(ENTRIES);
        }
    }

    @Test
    void S12_aFailedFsync_endsTheConversion_andLosesNothing() throws IOException {
        for (int syncs = 0; syncs < 12; syncs++) {
            writeFormat1();
            disk.failSyncAfter(syncs);
            assertThatIOException().isThrownBy(this::upgrade).withMessageContaining("Input/output error");

            disk.losePower(new Random(syncs));
            upgrade();
            assertConverted(ENTRIES);
        }
    }

    @Test
    void S12_ifTheFormerVersionContinuesAfterAnAttempt_itsEntriesAreTranslatedToo() throws IOException {
        List<String> longer = new ArrayList<>(ENTRIES);
        longer.add("later");
        int operation = 1;
        for (writeFormat1(); isInterrupted(operation) && format().equals("1"); writeFormat1()) {
            disk.restart();
            try (WalSegmentWriter newest =
                    new WalSegments(disk, FORMER.resolve(WriteAheadLog.LOG), SEGMENT_BYTES).openNewest()) {
                newest.append(longer.size(), List.of("later".getBytes(ISO_8859_1)));
            }
            upgrade();
            assertConverted(longer);
            operation++;
        }
        assertThat(operation).isGreaterThan(30);
    }

    @Test
    void aFullDisk_isEnough_ifItHasTheReserve() throws IOException {
        writeFormat1();
        disk.leaveFree(0);

        upgrade();

        assertConverted(ENTRIES);
    }

    @Test
    void aFullDiskWithoutTheReserve_isExplained_andLosesNothing() throws IOException {
        for (int free = 0; free <= 2 * SEGMENT_BYTES; free += SEGMENT_BYTES / 8) {
            writeFormat1();
            disk.delete(FORMER.resolve(DiskSpacePreallocator.RESERVE));
            disk.leaveFree(free);

            assertThatIOException()
                    .isThrownBy(this::upgrade)
                    .isInstanceOf(UserFacingIOException.class)
                    .withMessageStartingWith("cannot convert /node to the format of this version: No space left")
                    .withMessageContaining("No data is lost. Free some space");

            assertThat(format()).isEqualTo("1");
            assertThat(disk.list(FORMER)).doesNotContain("new");
            disk.leaveFree(Long.MAX_VALUE);
            upgrade();
            assertConverted(ENTRIES);
        }
    }

    @Test
    void aJournalWithoutItsNewestSegment_isRefused_andStays() throws IOException {
        writeFormat1();
        Path log = FORMER.resolve(WriteAheadLog.LOG);
        disk.delete(log.resolve(disk.listNumbers(log).last().toString()));
        int changes = disk.changes();

        assertThatIOException().isThrownBy(this::upgrade).isInstanceOf(DamagedLogException.class);

        assertThat(disk.changes()).isEqualTo(changes);
    }

    @Test
    void aFormerJournalWithoutATranslation_isNeverDeleted() throws IOException {
        writeFormat1();
        DataDirectoryFormat.assignToNode(disk, NODE, "a", "a-1", "g");

        assertThat(upgrade()).isFalse();

        assertThat(read(FORMER)).isEqualTo(ENTRIES);
    }

    /** Starts again with a new disk. */
    private void writeFormat1() throws IOException {
        disk = new SimulatedDisk();
        upgrader().writeJournal(FORMER, bytes(ENTRIES));
        disk.createDirectory(FORMER.resolve(WriteAheadLog.SNAPSHOT));
        disk.writeAtomically(FORMER, DiskSpacePreallocator.RESERVE, file -> Disk.extend(file, 4 * SEGMENT_BYTES));
        byte[] properties = "format=1\nnode=a\npeer=a-1\ngroup=g\n".getBytes(ISO_8859_1);
        disk.writeAtomically(
                NODE,
                "claviger.properties",
                file -> Channels.newOutputStream(file).write(properties));
    }

    private DataDirectoryUpgrade upgrader() {
        return new DataDirectoryUpgrade(disk, SEGMENT_BYTES, TRANSLATED);
    }

    private boolean upgrade() throws IOException {
        return upgrader().run(new Copying());
    }

    /** Returns false if the conversion needs fewer operations. */
    private boolean isInterrupted(int operation) throws IOException {
        disk.crashAfter(operation);
        try {
            upgrade();
        } catch (IOException failed) {
            if (!disk.hasCrashed()) {
                throw failed;
            }
        }
        return disk.hasCrashed();
    }

    private void assertOneFormatIsWhole() throws IOException {
        if (format().equals("1")) {
            assertThat(read(FORMER)).isEqualTo(ENTRIES);
        } else {
            assertTranslated(ENTRIES);
        }
    }

    private void assertConverted(List<String> entries) throws IOException {
        assertThat(format()).isEqualTo("2");
        assertThat(disk.list(FORMER)).containsExactly("new");
        assertTranslated(entries);
    }

    private void assertTranslated(List<String> entries) throws IOException {
        EntryList state = new EntryList();
        state.restore(entries.size(), disk.read(STATE));
        assertThat(state.entries).isEqualTo(entries);
        assertThat(read(JOURNAL)).isEqualTo(entries);
    }

    private String format() throws IOException {
        return DataDirectoryFormat.properties(disk, NODE).getProperty("format");
    }

    private List<String> read(Path journal) throws IOException {
        EntryList found = new EntryList();
        new WalSegments(disk, journal.resolve(WriteAheadLog.LOG), SEGMENT_BYTES).replay(0, found);
        return found.entries;
    }

    private static List<byte[]> bytes(List<String> entries) {
        return entries.stream().map(entry -> entry.getBytes(ISO_8859_1)).toList();
    }

    /** Writes all entries into a file, and into a journal. */
    private static final class Copying extends EntryList implements DataDirectoryUpgrade.JournalConverter {
        @Override
        public void writeTo(DataDirectoryUpgrade target) throws IOException {
            target.writeFile(STATE, this::writeTo);
            target.writeJournal(JOURNAL, bytes(entries));
        }
    }
}

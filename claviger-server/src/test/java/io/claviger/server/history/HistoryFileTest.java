package io.claviger.server.history;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.wire.HistoryEvent;
import io.claviger.wire.HistoryEvent.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the compaction of a history's file. */
class HistoryFileTest {
    private static final List<HistoryEvent> KEPT = List.of(event(1, "a"), event(2, "b"), event(3, "c"));
    private static final String KEPT_LINES =
            KEPT.stream().map(HistoryJsonCodec::write).collect(joining());
    private static final List<HistoryEvent> TOO_MANY =
            Collections.nCopies((int) (HistoryFile.MAX_GROWTH_BYTES / 1_000), event(4, "d".repeat(1_000)));

    private static HistoryEvent event(long number, String lock) {
        return new HistoryEvent(number, 1, Kind.LOST, lock, "client", 1, 1, 0, "");
    }

    private static HistoryFile fileOfKeptEvents(Path folder) {
        LockEventHistory history = new LockEventHistory();
        KEPT.forEach(history::restore);
        HistoryFile file = new HistoryFile(folder, history);
        file.append(KEPT);
        return file;
    }

    private static List<HistoryEvent> eventsAfterRestart(Path folder) {
        LockEventHistory history = new LockEventHistory();
        new HistoryFile(folder, history).read();
        return history.after(0);
    }

    private static String mode(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    private static Object inode(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    @Test
    void theFileIsPrivate_andIsReplacedAtomicallyWhenItHasGrown(@TempDir Path folder) throws IOException {
        HistoryFile file = fileOfKeptEvents(folder);
        Path path = folder.resolve("history.jsonl");
        assertThat(mode(path)).isEqualTo("rw-------");
        Object inode = inode(path);

        file.append(TOO_MANY);

        assertThat(Files.readString(path)).isEqualTo(KEPT_LINES);
        assertThat(mode(path)).isEqualTo("rw-------");
        assertThat(inode(path)).isNotEqualTo(inode);
        assertThat(folder.toFile().list()).containsExactly("history.jsonl");
    }

    @Test
    void aFileWithAReaderKeepsItsPermissionsWhenItIsCompacted(@TempDir Path folder) throws IOException {
        HistoryFile file = fileOfKeptEvents(folder);
        Path path = folder.resolve("history.jsonl");
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-r-----"));
        Object inode = inode(path);

        file.append(TOO_MANY);

        assertThat(Files.readString(path)).isEqualTo(KEPT_LINES);
        assertThat(mode(path)).isEqualTo("rw-r-----");
        assertThat(inode(path)).as("the inode, which has the group and the ACL").isEqualTo(inode);
        assertThat(folder.toFile().list()).containsExactly("history.jsonl");
    }

    @Test
    void theFileIsNotCompactedWithoutACopy(@TempDir Path folder) throws IOException {
        HistoryFile file = fileOfKeptEvents(folder);
        Files.createDirectory(folder.resolve("history.jsonl.new"));

        file.append(TOO_MANY);

        assertThat(Files.size(folder.resolve("history.jsonl"))).isGreaterThan(HistoryFile.MAX_GROWTH_BYTES);
    }

    @ParameterizedTest
    @ValueSource(strings = {"history.jsonl.new", "history.jsonl"})
    void aCrashDuringACompactionLosesNoEvent(String cutOff, @TempDir Path folder) throws IOException {
        int line = KEPT_LINES.indexOf('\n');
        for (int length : List.of(0, line / 2, line, line + 1, KEPT_LINES.length() - 2, KEPT_LINES.length())) {
            Files.writeString(folder.resolve("history.jsonl"), KEPT_LINES);
            Files.writeString(folder.resolve("history.jsonl.new"), KEPT_LINES);
            Files.writeString(folder.resolve(cutOff), KEPT_LINES.substring(0, length));

            assertThat(eventsAfterRestart(folder)).as("cut off at %d", length).isEqualTo(KEPT);
            assertThat(folder.toFile().list()).containsExactly("history.jsonl");
            assertThat(eventsAfterRestart(folder))
                    .as("without the copy, cut off at %d", length)
                    .isEqualTo(KEPT);
        }
    }
}

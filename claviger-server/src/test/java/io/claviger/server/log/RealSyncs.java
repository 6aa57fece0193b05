package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/**
 * The writes and the calls of fsync and fdatasync that the JVM has really made below a directory, from its flight recorder. A
 * simulated disk cannot see a sync that is missing in {@link LocalDisk}, or in code that does not use {@link Disk}.
 */
public final class RealSyncs {
    private static final String SYNC = "jdk.FileForce";
    private static final String WRITE = "jdk.FileWrite";

    /** A file keeps the path with which it was opened, even if it is renamed. */
    private record Call(Path path, boolean isSync) {}

    private final List<Call> calls;

    /** The names that are new, or belong to another file than before. */
    private final List<Path> newNames;

    private RealSyncs(List<Call> calls, List<Path> newNames) {
        this.calls = calls;
        this.newNames = newNames;
    }

    /** Records some work. It must have ended in all threads when it returns. */
    public static RealSyncs during(Path root, RetryableWrite work) throws IOException {
        Map<Path, Object> before = files(root);
        Path dump = Files.createTempFile("syncs", ".jfr");
        try (Recording recording = new Recording()) {
            recording.enable(SYNC).withThreshold(Duration.ZERO).withoutStackTrace();
            recording.enable(WRITE).withThreshold(Duration.ZERO).withoutStackTrace();
            recording.start();
            work.write();
            recording.stop();
            recording.dump(dump);
            List<Call> calls = RecordingFile.readAllEvents(dump).stream()
                    .filter(event -> event.hasField("path") && event.getString("path") != null)
                    .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                    .map(event -> new Call(
                            Path.of(event.getString("path")).normalize(),
                            event.getEventType().getName().equals(SYNC)))
                    .filter(call -> call.path().startsWith(root) && !call.path().endsWith("lock"))
                    .toList();
            Map<Path, Object> after = files(root);
            after.entrySet().removeAll(before.entrySet());
            return new RealSyncs(calls, List.copyOf(after.keySet()));
        } finally {
            Files.delete(dump);
        }
    }

    private static Map<Path, Object> files(Path root) throws IOException {
        Map<Path, Object> keys = new HashMap<>();
        try (Stream<Path> all = Files.walk(root)) {
            for (Path file : all.toList()) {
                keys.put(
                        file,
                        Files.readAttributes(file, BasicFileAttributes.class).fileKey());
            }
        }
        return keys;
    }

    /** Returns how often a write to a file in this directory was followed by its sync. */
    public long syncedWritesIn(Path directory) {
        Map<Path, Boolean> isDirty = new HashMap<>();
        long count = 0;
        for (Call call : calls) {
            boolean wasDirty = Boolean.TRUE.equals(isDirty.put(call.path(), !call.isSync()));
            count += wasDirty && call.isSync() && call.path().startsWith(directory) ? 1 : 0;
        }
        return count;
    }

    /** Asserts that the work has written files, and that a power loss after it would lose neither their content nor their names. */
    public void assertDurable() {
        List<Path> written = calls.stream()
                .filter(call -> !call.isSync())
                .map(Call::path)
                .distinct()
                .toList();
        assertThat(written).as("the written files").isNotEmpty();
        for (Path file : written) {
            assertThat(lastSync(file))
                    .as("a sync of %s after its last write, in %s", file, calls)
                    .isGreaterThan(calls.lastIndexOf(new Call(file, false)));
            if (!Files.exists(file)) {
                assertThat(lastSync(existingParent(file)))
                        .as("a sync of the directory after %s was renamed, in %s", file, calls)
                        .isGreaterThan(calls.indexOf(new Call(file, true)));
            }
        }
        for (Path name : newNames) {
            assertThat(isSynced(parent(name)))
                    .as("a sync of the directory of %s, in %s", name, calls)
                    .isTrue();
        }
    }

    /** A new directory may have had another name when it was synced. */
    private boolean isSynced(Path directory) {
        return lastSync(directory) >= 0
                || (newNames.contains(directory)
                        && calls.stream()
                                .map(call -> parent(call.path()))
                                .anyMatch(former -> !Files.exists(former) && lastSync(former) >= 0));
    }

    private int lastSync(Path path) {
        return calls.lastIndexOf(new Call(path, true));
    }

    private static Path existingParent(Path path) {
        return Files.exists(parent(path)) ? parent(path) : existingParent(parent(path));
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.getParent());
    }
}

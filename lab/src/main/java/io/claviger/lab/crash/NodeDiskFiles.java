package io.claviger.lab.crash;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.Objects;
import java.util.stream.Stream;

/** The files of a node, on a disk that may be a small file system of its own. */
record NodeDiskFiles(Path disk) {
    private static final int FILL_STEP_BYTES = 1 << 20;
    private static final String SNAPSHOT = "snapshot_";

    Path data() {
        return disk.resolve("data");
    }

    private Path snapshots() {
        return data().resolve("cluster/jraft/snapshot");
    }

    /** Returns the index of the newest snapshot; 0 if there is none. */
    long snapshotIndex() {
        return Stream.of(Objects.requireNonNullElse(snapshots().toFile().list(), new String[0]))
                .filter(name -> name.startsWith(SNAPSHOT))
                .mapToLong(name -> Long.parseLong(name.substring(SNAPSHOT.length())))
                .max()
                .orElse(0);
    }

    /** Returns the file with the state in a snapshot. */
    Path snapshot(long index) {
        return snapshots().resolve(SNAPSHOT + index).resolve("state");
    }

    /** Returns whether the unfinished snapshot has a description. A download stores it first, a node's own snapshot last. */
    boolean isNextSnapshotDescribed() {
        return Files.exists(snapshots().resolve("temp/__raft_snapshot_meta"));
    }

    void deleteData() throws IOException {
        if (Files.exists(data())) {
            try (Stream<Path> files = Files.walk(data())) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Fills the small file system completely. */
    void fillDisk() throws IOException {
        try (FileChannel file = FileChannel.open(filler(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (int step = FILL_STEP_BYTES; step > 0; step /= 2) {
                fill(file, ByteBuffer.allocate(step));
            }
        }
    }

    private static void fill(FileChannel file, ByteBuffer step) {
        try {
            while (true) {
                file.write(step.clear());
            }
        } catch (IOException full) {
            // The disk is full, as intended. A smaller step may still fit.
        }
    }

    void freeDisk() throws IOException {
        Files.deleteIfExists(filler());
    }

    private Path filler() {
        return disk.resolve("filler");
    }
}

package io.claviger.lab.interop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A critical section that detects a broken lock. Each visitor creates a marker file, which must not exist yet, and increments a number in
 * another file without any protection. So two visitors at a time are detected at once, and a lost increment is visible at the end.
 */
record CheckedCriticalSection(Path counter, long millis) {

    /**
     * Visits the section once.
     *
     * @throws java.nio.file.FileAlreadyExistsException if there is another visitor at the same time
     */
    void pass() throws IOException, InterruptedException {
        Path marker = counter.resolveSibling(counter.getFileName() + ".in");
        Files.createFile(marker);
        long count = Files.exists(counter) ? Long.parseLong(Files.readString(counter)) : 0;
        Thread.sleep(millis);
        Files.writeString(counter, Long.toString(count + 1));
        Files.delete(marker);
    }
}

package io.claviger.cli.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads the files that a command under a lock writes for its test. */
public final class JobFiles {
    private JobFiles() {}

    /** Returns the content of a file, or an empty text if the file does not exist. */
    public static String read(Path file) {
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns the processes that still run. A command wrote their ids into the file. */
    public static List<Long> survivors(Path pids) {
        return read(pids).lines().map(Long::parseLong).filter(JobFiles::runs).toList();
    }

    /** Returns whether a process exists, and is no zombie. */
    public static boolean runs(long pid) {
        return ProcessHandle.of(pid).map(ProcessHandle::isAlive).orElse(false)
                && !ProcFsReader.stat(Long.toString(pid))
                        .map(ProcFsReader.Stat::zombie)
                        .orElse(false);
    }
}

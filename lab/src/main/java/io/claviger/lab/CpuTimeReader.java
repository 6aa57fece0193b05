package io.claviger.lab;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Reads the CPU time of processes with all their threads, and of the machine. Linux only. */
final class CpuTimeReader {
    /** The kernel reports CPU time to programs in hundredths of a second, independent of its internal clock. */
    private static final long NANOS_PER_TICK = 10_000_000;

    /**
     * The position of the time of ended children in {@code /proc/PID/stat}, counted after the process name. Only the name may contain
     * spaces.
     */
    private static final int CHILDREN_TIME = 13;

    /** Columns of the first line of {@code /proc/stat} that count work. The columns between them count idle time. */
    private static final int[] BUSY = {1, 2, 3, 6, 7, 8};

    private CpuTimeReader() {}

    /** Returns the CPU time of a process without its children, in steps of 10 ms. Returns 0 if it has ended. */
    static long of(ProcessHandle process) {
        return process.info().totalCpuDuration().map(Duration::toNanos).orElse(0L);
    }

    /**
     * Returns the CPU time of a process and its children, running and ended. Returns 0 for the process id 0.
     *
     * @throws IOException if there is no such process
     */
    static long withChildren(long pid) throws IOException {
        if (pid == 0) {
            return 0;
        }
        ProcessHandle process = ProcessHandle.of(pid).orElseThrow(() -> new IOException("there is no process " + pid));
        String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"), StandardCharsets.ISO_8859_1);
        // A child that ends just now counts as 0. The next call finds its time in its parent's.
        return of(process)
                + endedChildrenNanosOf(stat)
                + process.children().mapToLong(CpuTimeReader::of).sum();
    }

    static long endedChildrenNanosOf(String statLine) {
        List<String> fields =
                List.of(statLine.substring(statLine.lastIndexOf(')') + 2).split(" "));
        return (Long.parseLong(fields.get(CHILDREN_TIME)) + Long.parseLong(fields.get(CHILDREN_TIME + 1)))
                * NANOS_PER_TICK;
    }

    /** Returns the CPU time of all programs together. */
    static long machine() throws IOException {
        return machineNanosOf(Files.readAllLines(Path.of("/proc/stat")).get(0));
    }

    static long machineNanosOf(String firstLine) {
        List<String> fields = List.of(firstLine.trim().split(" +"));
        long ticks = 0;
        for (int column : BUSY) {
            ticks += Long.parseLong(fields.get(column));
        }
        return ticks * NANOS_PER_TICK;
    }
}

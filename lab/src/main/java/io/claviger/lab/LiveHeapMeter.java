package io.claviger.lab;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;

/** Measures the heap that is in use after a garbage collection. */
public final class LiveHeapMeter {
    private static final int COLLECTIONS = 3;

    private LiveHeapMeter() {}

    /** Returns the heap in use by this JVM. Needs the serial collector, which frees all garbage on request. */
    public static long own() {
        for (int i = 0; i < COLLECTIONS; i++) {
            System.gc();
        }
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /**
     * Returns the heap in use by another JVM of this user. It comes from the class histogram of {@code jcmd}, which counts live objects
     * only. Returns 0 for the process id 0.
     */
    public static long of(long pid) throws IOException, InterruptedException {
        if (pid == 0) {
            return 0;
        }
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process process = new ProcessBuilder(jcmd, Long.toString(pid), "GC.class_histogram")
                .redirectErrorStream(true)
                .start();
        String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException("jcmd " + pid + " GC.class_histogram failed: " + text.strip());
        }
        return totalOf(text);
    }

    /** Reads the number of bytes from the line {@code Total INSTANCES BYTES} below the histogram. */
    static long totalOf(String histogram) throws IOException {
        return histogram
                .lines()
                .map(line -> line.strip().split("\\s+"))
                .filter(words ->
                        words.length == 3 && words[0].toLowerCase(Locale.ROOT).equals("total"))
                .mapToLong(words -> Long.parseLong(words[2]))
                .findFirst()
                .orElseThrow(
                        () -> new IOException("a class histogram ends with its total, but not this: " + histogram));
    }
}

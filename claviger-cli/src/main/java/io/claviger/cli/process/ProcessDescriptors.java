package io.claviger.cli.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reads what a process has open, from Linux's proc(5). The results are empty on other systems, for the process of another
 * user, and for one that has ended.
 */
record ProcessDescriptors(ProcessHandle process) {
    static final int OUTPUT = 1;
    static final int ERRORS = 2;

    /** Tests hide the directory with the property. */
    private static final Path ROOT = Path.of(System.getProperty("claviger.procfs", "/proc"));

    private static final int O_ACCMODE = 03;
    private static final int O_RDONLY = 0;
    private static final int O_APPEND = 02000;

    /** In a PID namespace without a {@code /proc} of its own, the ids there are those of other processes. */
    static boolean areAvailable() {
        return link(ROOT.resolve("self"))
                .equals(Long.toString(ProcessHandle.current().pid()));
    }

    static boolean isPipe(String target) {
        return target.startsWith("pipe:");
    }

    Optional<ProcessDescriptors> parent() {
        return process.parent().map(ProcessDescriptors::new);
    }

    /** Returns the path of a descriptor's file, or a text such as {@code pipe:[4711]}. */
    String target(int descriptor) {
        return link(file("fd/" + descriptor));
    }

    /** Returns the targets of all descriptors. */
    Map<Integer, String> targets() {
        Map<Integer, String> targets = new HashMap<>();
        try (DirectoryStream<Path> links = Files.newDirectoryStream(file("fd"))) {
            for (Path each : links) {
                String target = link(each);
                if (!target.isEmpty()) {
                    targets.put(Integer.valueOf(each.getFileName().toString()), target);
                }
            }
            return Collections.unmodifiableMap(targets);
        } catch (IOException | DirectoryIteratorException unreadable) {
            return Map.of();
        }
    }

    /** Returns the pipes of which the process has the reading end, or else the writing end. */
    List<String> pipes(boolean reading) {
        return targets().entrySet().stream()
                .filter(open -> isPipe(open.getValue())
                        && flags(open.getKey()).stream()
                                .anyMatch(flags -> ((flags & O_ACCMODE) == O_RDONLY) == reading))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** Returns whether a descriptor is a regular file that has a name. Debian's cron collects output in one without. */
    boolean isNamedFile(int descriptor) {
        return Files.isRegularFile(file("fd/" + descriptor))
                && !target(descriptor).endsWith(" (deleted)");
    }

    /** Returns whether standard output, apart from the errors, goes to a file that was opened without appending. */
    boolean replacesFile() {
        return !target(OUTPUT).equals(target(ERRORS)) && isNamedFile(OUTPUT) && !appends(OUTPUT);
    }

    boolean appends(int descriptor) {
        return (flags(descriptor).orElse(O_APPEND) & O_APPEND) != 0;
    }

    /** Returns the name by which the program or script was started, which Linux cuts to 15 bytes. */
    String name() {
        return text("comm").strip();
    }

    /** Returns the file name of the running binary, which for a script is its interpreter. */
    String binary() {
        String path = link(file("exe")).replace(" (deleted)", "");
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /** Returns the command line, beginning with the program. */
    List<String> words() {
        String line = text("cmdline");
        return line.endsWith("\0")
                ? List.of(line.substring(0, line.length() - 1).split("\0", -1))
                : List.of();
    }

    /** A zombie has ended, although the system lists it until its parent collects it. */
    boolean isRunning() {
        return process.isAlive()
                && ProcFsReader.stat(Long.toString(process.pid()))
                        .filter(stat -> !stat.zombie())
                        .isPresent();
    }

    private OptionalLong flags(int descriptor) {
        for (String line : text("fdinfo/" + descriptor).split("\n", -1)) {
            if (line.startsWith("flags:")) {
                return OptionalLong.of(
                        Long.parseLong(line.substring("flags:".length()).strip(), 8));
            }
        }
        return OptionalLong.empty();
    }

    private Path file(String name) {
        return ROOT.resolve(Long.toString(process.pid())).resolve(name);
    }

    private String text(String name) {
        try {
            return new String(Files.readAllBytes(file(name)), StandardCharsets.UTF_8);
        } catch (IOException unreadable) {
            return "";
        }
    }

    private static String link(Path link) {
        try {
            return Files.readSymbolicLink(link).toString();
        } catch (IOException unreadable) {
            return "";
        }
    }
}

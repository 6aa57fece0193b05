package io.claviger.cli.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Compares process groups, which the JDK does not show. Without {@code /proc}, it asks {@code ps}. */
final class ProcessGroups {
    private ProcessGroups() {}

    /** Returns those of the processes that are known to be in the group of this one. */
    static List<ProcessHandle> inOwnGroup(List<ProcessHandle> processes) {
        ProcessHandle self = ProcessHandle.current();
        Map<String, String> groups = new HashMap<>();
        if (ProcFsReader.exists()) {
            Stream.concat(Stream.of(self), processes.stream())
                    .map(process -> Long.toString(process.pid()))
                    .forEach(pid -> ProcFsReader.stat(pid).ifPresent(stat -> groups.put(pid, "" + stat.group())));
        } else {
            listing()
                    .lines()
                    .map(line -> line.strip().split("\\s+"))
                    .filter(words -> words.length == 2)
                    .forEach(words -> groups.put(words[0], words[1]));
        }
        String own = groups.get(Long.toString(self.pid()));
        return processes.stream()
                .filter(process -> own != null && own.equals(groups.get(Long.toString(process.pid()))))
                .toList();
    }

    private static String listing() {
        try {
            Process ps = new ProcessBuilder("/bin/ps", "-A", "-o", "pid=", "-o", "pgid=")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            return new String(ps.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        } catch (IOException missing) {
            return "";
        }
    }
}

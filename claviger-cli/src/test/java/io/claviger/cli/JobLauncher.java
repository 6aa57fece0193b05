package io.claviger.cli;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The command lines that run a job under a lock with the launcher of the distribution. */
final class JobLauncher {
    static final Path HOME = Path.of(System.getProperty("claviger.distribution"));

    private JobLauncher() {}

    /** Skips the test unless the system has the programs, in {@code /usr/bin}. */
    static void assumeLinuxWith(String... programs) {
        assumeTrue(Files.isReadable(Path.of("/proc/self/environ")), "needs Linux");
        Program.Result env = CliPrograms.start(Map.of(), List.of("env", "--default-signal", "true"))
                .await();
        assumeTrue(env.status() == 0, "needs env of coreutils 8.31");
        for (String program : programs) {
            assumeTrue(Files.isExecutable(Path.of("/usr/bin", program)), "needs " + program);
        }
    }

    /**
     * Returns the words before the job.
     *
     * @param tool {@code run} or {@code tcpnetlock_do}
     */
    static List<String> wrapper(TestServer server, String tool, String lock, String... optionsOfRun) {
        List<String> words = new ArrayList<>();
        if (tool.equals("run")) {
            words.addAll(List.of(HOME.resolve("bin/claviger").toString(), "run", "--url", server.url()));
            words.addAll(List.of(optionsOfRun));
            words.add(lock);
        } else {
            words.addAll(List.of(
                    HOME.resolve("bin/" + tool).toString(),
                    "--host=127.0.0.1",
                    "--port=" + server.text().getPort()));
            words.add("--lock-name=" + lock);
        }
        words.add("--");
        return words;
    }
}

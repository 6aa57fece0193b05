package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Causes the symptoms of {@code docs/troubleshooting.md}, types its commands, and compares their output with the page. */
@Tag("full")
class TroubleshootingPageE2eTest {
    /** A command, and the lines of its output. */
    private static final Pattern TYPED = Pattern.compile("(?m)^\\$ (.*)\n((?:[^$`].*\n)*)");

    /** Times, durations, process ids, tokens, users and hosts. */
    private static final Pattern VARYING = Pattern.compile(
            "\\d{4}-\\d\\d-\\d\\d [\\d:]+|(\\d+m )?\\d+s|\\d+m|(pid|token) \\d+|\\b(on|by|succeeded) \\S+");

    @TempDir
    private Path home;

    @Test
    void theCommandsPrintWhatThePageShows() throws Exception {
        List<MatchResult> examples = TYPED.matcher(Files.readString(Path.of("../docs/troubleshooting.md")))
                .results()
                .toList();
        assertThat(examples).isNotEmpty();
        Path script = Files.writeString(home.resolve("deploy.sh"), "#!/bin/sh\necho started\nexec sleep 600\n");
        assertThat(script.toFile().setExecutable(true)).isTrue();

        try (TestServer server = TestServer.start();
                Program stuck = start(server, "claviger run deploy -- ./deploy.sh")) {
            run(server, "claviger run --once-per day nightly -- ./backup.sh");
            run(server, "claviger run --once v42 migrate -- false");
            run(server, "claviger run --once v42 migrate -- true");
            stuck.awaitOut("started");

            for (MatchResult example : examples) {
                String command = example.group(1);
                Runnable compare = () ->
                        assertThat(masked(run(server, command))).as(command).isEqualTo(masked(example.group(2)));
                if (command.startsWith("claviger history")) {
                    // The history gets an event after the command that causes it.
                    await().untilAsserted(compare::run);
                } else {
                    compare.run();
                }
            }
            assertThat(stuck.status()).isEqualTo(122);
        }
    }

    private static String masked(String output) {
        return VARYING.matcher(output.replaceAll(" +", " ")).replaceAll("$2$3…");
    }

    private String run(TestServer server, String command) {
        try (Program program = start(server, command)) {
            return (command.startsWith("claviger hold") ? program.awaitOut("\n").terminate() : program.await()).out();
        }
    }

    private Program start(TestServer server, String command) {
        String path = JobLauncher.HOME.resolve("bin") + ":" + System.getenv("PATH");
        return CliPrograms.start(
                Map.of("HOME", home.toString(), "CLAVIGER_URL", server.url(), "PATH", path),
                List.of("/bin/sh", "-c", "cd; exec " + command));
    }
}

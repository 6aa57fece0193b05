package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Identity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Types the commands for the access file in {@code docs/security.md}, and compares their output with the page. */
@Tag("full")
class PermissionsPageE2eTest {
    /** A command, and the lines of its output. */
    private static final Pattern TYPED = Pattern.compile("(?m)^\\$ (.*)\n((?:[^$`].*\n)*)");

    /** A command that ends a row of a table. */
    private static final Pattern LISTED = Pattern.compile("\\| `(claviger access .*)` \\|");

    private static final Pattern YAML = Pattern.compile("(?s)```yaml\n(.*?)```");

    @TempDir
    private Path folder;

    private final List<Program> servers = new ArrayList<>();

    /** The commands so far that change the shell. */
    private final StringBuilder shell = new StringBuilder("cd \"$HOME\"; exec 2>&1\n");

    private final Map<String, String> environment = new HashMap<>(Map.of(
            "CLAVIGER_TEXT_PORT", "0",
            "CLAVIGER_GRPC_PORT", "off",
            "CLAVIGER_HTTP_PORT", "off",
            "CLAVIGER_IPC_SOCKET", "off",
            "CLAVIGER_VOLATILE", "true"));

    @AfterEach
    void stopServers() throws Exception {
        for (Program server : servers) {
            server.terminate();
        }
    }

    @Test
    @Timeout(300)
    void theCommandsPrintWhatThePageShows() throws Exception {
        for (MatchResult typed : find(TYPED)) {
            String line = typed.group(1);
            if (!line.startsWith("claviger ")) {
                shell.append(line).append('\n');
            } else if (line.startsWith("claviger serve")) {
                Program server = start(line);
                servers.add(server);
                environment.put(
                        "CLAVIGER_URL", "127.0.0.1:" + server.awaitOut("ready").port("text .*:(\\d+)"));
            } else {
                Program.Result result = start(line).await();
                assertThat(result.out()).as(line).isEqualTo(typed.group(2));
                assertThat(result.status()).as(line).isEqualTo(result.out().contains("may not") ? 125 : 0);
            }
        }
        for (MatchResult listed : find(LISTED)) {
            Program.Result result = start(listed.group(1)).await();
            assertThat(result.status()).as(listed.group(1) + result.out()).isZero();
        }
        assertThat(AccessRules.read(folder.resolve("access.yaml"), false).identities())
                .isEmpty();
    }

    @Test
    void theExampleOfAFileIsValid() throws Exception {
        Path file = Files.writeString(
                folder.resolve("example.yaml"), find(YAML).get(0).group(1));
        assertThat(AccessRules.read(file, true).identities())
                .map(Identity::name)
                .containsExactly("billing", Identity.SHARED);
    }

    private static List<MatchResult> find(Pattern pattern) throws IOException {
        String section = GuideHosts.part("security.md", "## Give each team its own names", "\n## ");
        List<MatchResult> found = pattern.matcher(section).results().toList();
        assertThat(found).isNotEmpty();
        return found;
    }

    private Program start(String line) throws IOException {
        Path programs = Path.of(System.getProperty("claviger.distribution"), "bin");
        environment.put("PATH", programs + ":" + System.getenv("PATH"));
        environment.put("HOME", folder.toString());
        return CliPrograms.start(environment, List.of("bash", "-c", shell + "exec " + line));
    }
}

package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hands lines to {@code claviger-sh} as cron does. */
class MarkedLinesE2eTest {
    private final TestServer server = TestServer.start();
    private final Map<String, String> environment = new HashMap<>();
    private final Path folder;

    MarkedLinesE2eTest(@TempDir Path directory) throws IOException {
        folder = directory;
        environment.put("CLAVIGER_URL", server.url());
        environment.put("CLAVIGER_CRONTAB", folder.resolve("crontab").toString());
        environment.put("PATH", folder + ":" + JobLauncher.HOME.resolve("bin") + ":" + System.getenv("PATH"));
    }

    @AfterEach
    void close() {
        server.close();
    }

    private Program.Result type(String... words) {
        List<String> command = new ArrayList<>(
                List.of("/bin/sh", "-c", "cd \"$0\" && exec \"$@\" </dev/null >>mail 2>&1", folder.toString()));
        command.addAll(List.of(words));
        try (Program program = CliPrograms.start(environment, command)) {
            Program.Result result = program.await();
            String mail = Files.readString(folder.resolve("mail"));
            Files.delete(folder.resolve("mail"));
            return new Program.Result(result.status(), mail, "");
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** The schedule is so rare that its key does not change. Its tolerance makes no start late. */
    private Program.Result cron(String shell, String line) throws IOException {
        Files.writeString(
                folder.resolve("crontab"),
                "SHELL=" + JobLauncher.HOME.resolve("bin/claviger-sh") + "\nGREETING=hello\n0 0 29 2 * " + line + "\n");
        return type(shell, "-c", " " + line);
    }

    @ParameterizedTest
    @ValueSource(strings = {"README.md", "docs/jobs.md"})
    void O50_theBackupOfTheManualRunsOnce_andAFailedDumpIsNone(String page) throws Exception {
        JobLauncher.assumeLinuxWith("bash", "gzip");
        String line = Files.readAllLines(Path.of("..", page)).stream()
                .filter(text -> text.contains("pg_dump"))
                .map(text -> text.substring(text.indexOf("once(")).replace("/backup/", ""))
                .findFirst()
                .orElseThrow();
        Path dump = Files.writeString(
                folder.resolve("pg_dump"), "#!/bin/sh\necho $CLAVIGER_ATTEMPT >>ran; [ $CLAVIGER_ATTEMPT = 2 ]\n");
        assertThat(dump.toFile().setExecutable(true)).isTrue();
        assertThat(cron("claviger-sh", line).status()).isEqualTo(1);
        assertThat(folder.resolve("shop.gz")).doesNotExist();
        assertThat(cron("claviger-sh", line).status()).isZero();
        assertThat(cron("claviger-sh", line).status()).isZero();
        assertThat(folder.resolve("shop.gz")).exists();
        assertThat(folder.resolve("ran")).hasContent("1\n2\n");
    }

    @Test
    void O50_aMarkedLineMeansWhatItMeantToItsShell_andHasOneAttempt() throws Exception {
        JobLauncher.assumeLinuxWith("bash");
        environment.put("SHELL", "/bin/sh");
        String line = "echo -n 'a\\tb' {1,2}; echo -e \"it's\" $0 $SHELL; exit 3";
        assertThat(cron("claviger-sh", "once(a) " + line)).isEqualTo(type("/bin/sh", "-c", line));
        assertThat(cron("claviger-sh", "once(a) " + line).status()).isEqualTo(121);
        assertThat(cron("claviger-bash", "once(b)\t[[ -n $BASH ]] && echo {1,2} $SHELL")
                        .out())
                .isEqualTo("1 2 /bin/bash\n");
    }

    @Test
    void O50_anUnmarkedLineNeedsNoJava() throws Exception {
        environment.put("JAVA_HOME", "/none");
        assertThat(cron("claviger-sh", "once=1; false | echo $once $SHELL"))
                .isEqualTo(new Program.Result(0, "1 /bin/sh\n", ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "onse(a)",
                "once (a)",
                "once()",
                "once(a",
                "once('a')",
                "once(a -- b)",
                "once(--skip a)",
                "once[a]"
            })
    void O50_aTypoOrAMissingShellRunsNothing(String mark) throws Exception {
        String rest = " touch ran 2>/dev/null; touch ran";
        for (Program.Result result : List.of(cron("claviger-sh", mark + rest), cron("/bin/sh", "once(a)" + rest))) {
            assertThat(result.status()).isEqualTo(2);
            assertThat(result.out()).isNotEmpty();
        }
        assertThat(folder.resolve("ran")).doesNotExist();
    }

    @Test
    void O50_aStartByHandHasTheVariablesAndTheInputOfCron() throws Exception {
        JobLauncher.assumeLinuxWith("bash");
        cron("true", "once(a) echo $GREETING 100\\%; cat%first%second");
        for (int extra = 0; extra < 2; extra++) {
            assertThat(type("claviger", "cron", "start", "a"))
                    .isEqualTo(new Program.Result(0, "hello 100%\nfirst\nsecond\n", ""));
        }
    }

    @Test
    void O48_eachAttemptHasTheCallersState_andItsOwnTimeLimit() throws Exception {
        JobLauncher.assumeLinuxWith("bash", "perl");
        String state = "{ env | grep -Ev '^(CLAVIGER_(TOKEN|KEY|ATTEMPT)|LOCKED_COMMAND_ID)='; ls /proc/self/fd;"
                + " grep -E '^Sig(Ign|Blk)' /proc/self/status; } >state$CLAVIGER_ATTEMPT";
        Program.Result result = cron(
                "claviger-sh",
                "once(a --retry-after 10ms --at-most 3s) " + state + "; [ $CLAVIGER_ATTEMPT = 2 ] || sleep 600");
        assertThat(result.status()).as(result.out()).isZero();
        assertThat(folder.resolve("state2")).hasSameTextualContentAs(folder.resolve("state1"));
    }
}

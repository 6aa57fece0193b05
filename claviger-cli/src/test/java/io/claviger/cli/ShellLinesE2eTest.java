package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests {@code claviger run} within the lines of real shells. In a line, {@code JOB} stands for a run-once job that creates the
 * file {@code ran}. Both streams of the shell go to one file, as under cron.
 */
@Tag("full")
class ShellLinesE2eTest {
    private static final String REFUSAL = "would pass empty data";

    private final TestServer server;
    private final Path folder;

    ShellLinesE2eTest(@TempDir Path folder) throws Exception {
        JobLauncher.assumeLinuxWith("perl", "dash", "bash");
        this.folder = folder.toRealPath();
        server = TestServer.start();
    }

    @AfterEach
    void close() {
        server.close();
    }

    /** Returns the status of a line, with all that it has printed. */
    private Program.Result run(String shell, String line) throws Exception {
        Map<String, String> environment = Map.of(
                "CLAVIGER_URL",
                server.url(),
                "PATH",
                folder + ":" + JobLauncher.HOME.resolve("bin") + ":" + System.getenv("PATH"),
                "API_TOKEN",
                "t0ps3cret");
        String typed = line.replace("JOB", "claviger run --once v1 job -- touch ran");
        List<String> words =
                List.of("dash", "-c", "cd \"$0\" && exec \"$@\" >cron.out 2>&1", folder.toString(), shell, "-c", typed);
        try (Program program = CliPrograms.start(environment, words)) {
            return new Program.Result(program.status(), Files.readString(folder.resolve("cron.out")), "");
        }
    }

    private void script(String name, String text) throws Exception {
        Files.setPosixFilePermissions(
                Files.writeString(folder.resolve(name), text), PosixFilePermissions.fromString("rwx------"));
    }

    static Stream<Arguments> lines() throws IOException {
        Stream<String> own = Stream.of(
                "0 dash claviger run job -- touch ran | cat >new",
                "0 dash claviger run --once v1 --again job -- touch ran | cat >new",
                "143 dash CLAVIGER_PERL=none JOB | gzip >new && touch uploaded",
                "143 dash claviger run --skip job -- touch ran | gzip >new && touch uploaded",
                "143 dash CLAVIGER_WIAT=1 JOB | gzip >new && touch uploaded");
        return Stream.concat(Files.readAllLines(Path.of("../clients/shell-lines.txt")).stream(), own)
                .filter(line -> line.matches("\\d.*"))
                .map(line -> Arguments.of((Object[]) line.split(" ", 3)));
    }

    @ParameterizedTest
    @MethodSource("lines")
    void O19_aLineIsRefusedIfAStandByWouldFeedItWithNothing(int status, String shell, String line) throws Exception {
        script("logger", "#!/bin/sh\ncat >log\n");
        script("mail", "#!/bin/sh\ncat >log\n");
        script("ts", "#!/usr/bin/env perl\nprint <STDIN>\n");
        script("systemd-cat", "#!/usr/bin/perl\nsocketpair OUT, IN, 1, 1, 0; open STDOUT, '>&OUT'; exec 'cat'\n");
        script("cron", "#!/usr/bin/perl\nexit(system('dash', @ARGV) >> 8)\n");
        script("cron-bash", "#!/usr/bin/perl\n$0 = 'cron'; exit(system('bash', @ARGV) >> 8)\n");

        Program.Result result = run(shell, line);

        assertThat(result.status()).as(result.out()).isEqualTo(status);
        assertThat(Files.exists(folder.resolve("ran"))).isEqualTo(status == 0);
        assertThat(folder.resolve("uploaded")).doesNotExist();
        if (status == 0) {
            assertThat(result.out()).isEmpty();
        } else {
            assertThat(result.out()).contains(REFUSAL, ">> instead of >", "tee -a");
        }
    }

    @Test
    void O19_onlyTheStagesOfTheSamePipelineAreStopped() throws Exception {
        String line = """
                mkfifo fifo; exec 3<>fifo
                exec 4> >(cat >log; touch logged); logger=$!
                head -1 <&3 | cat >other & other=$!
                true | JOB | gzip >new
                echo "${PIPESTATUS[@]}"
                echo survived >&3; wait $other; exec 4>&-; wait $logger
                """;
        assertThat(run("bash", line).out()).contains(REFUSAL, "0 2 143\n");
        assertThat(folder.resolve("other")).hasContent("survived");
        assertThat(folder.resolve("logged")).exists();
    }

    @Test
    void O19_theCheckReportsTheRefusal_andTheCorrectedLineRepairsTheJob() throws Exception {
        String message = run("dash", "claviger run --once-per day job -- echo \"it's a row\" | tr a-z A-Z | sort >new")
                .out();
        assertThat(run("dash", "claviger once check").out())
                .containsPattern("job +failed .*" + REFUSAL)
                .doesNotContain("a row");

        String corrected = message.lines()
                .filter(line -> line.contains(REFUSAL))
                .findFirst()
                .orElseThrow()
                .replaceFirst(".*: claviger run", "claviger run");
        for (int host = 0; host < 2; host++) {
            assertThat(run("dash", corrected).status()).as(corrected).isZero();
            assertThat(folder.resolve("new")).hasContent("IT'S A ROW");
        }
        assertThat(run("dash", "claviger once check").status()).isZero();
    }

    @Test
    void O19_theCorrectedLineHasNoSecrets() throws Exception {
        script("upload", "#!/bin/sh\ncat\n");
        String line = "claviger run --password hunter2 --skip job -- echo db://ada:hunter3@db"
                + " | upload -H 'Authorization: Bearer hunter4' -u ada:hunter5 --api-key=hunter6 x$API_TOKEN | (cat; true)";
        assertThat(run("dash", line).out())
                .contains("claviger run --password *** --skip job -- bash -o pipefail -c 'echo db://ada:***@db | ")
                .contains("-u ada:*** --api-key=*** x*** | ...'")
                .doesNotContain("hunter", "t0ps3cret");
        assertThat(run("bash", "claviger run --skip job -- echo rows >file").out())
                .endsWith("claviger run --skip job -- sh -c 'echo rows > " + folder + "/file'\n");
    }

    @Test
    void O19_theCorrectedLineLacksTheRedirectionsWithinAScript() throws Exception {
        script("upload", "#!/bin/dash\ncat >part && mv part uploaded\n");
        assertThat(run("dash", "JOB | ./upload").out()).contains("-c 'touch ran | /bin/dash ./upload'");
        assertThat(folder.resolve("uploaded")).doesNotExist();
    }

    @Test
    void O19_aRefusalAtATerminalIsNotRecorded() throws Exception {
        JobLauncher.assumeLinuxWith("script");
        assertThat(run("dash", "SHELL=/bin/sh script -qec 'JOB | gzip >new' /dev/null")
                        .out())
                .contains(REFUSAL);
        assertThat(run("dash", "claviger once check job").out()).containsPattern("job +missing");
    }

    @Test
    void aRunUnderNohupIsADaemon_soItCanWaitForTheLockOfItsCaller() throws Exception {
        String line = """
                mkfifo done
                claviger run --at-most 1m a -- sh -c 'nohup claviger run a -- sh -c "echo again >done" >log 2>&1 &' && cat done
                """;
        assertThat(run("dash", line)).isEqualTo(new Program.Result(0, "again\n", ""));
    }

    @Test
    void aNestedRunInheritsTheWait_butNeitherSkipNorTheKindOfLock() throws Exception {
        String line = """
                export CLAVIGER_SKIP=true CLAVIGER_AT_LEAST=1ms CLAVIGER_WAIT=1ms
                CLAVIGER_SHARED=true claviger run a -- env >>seen
                CLAVIGER_EXCLUSIVE=true claviger run b -- env >>seen
                CLAVIGER_CAPACITY=3 CLAVIGER_PERMITS=2 claviger run c -- env >>seen
                claviger run d -- claviger run d -- true
                """;
        assertThat(run("dash", line).status()).isEqualTo(123);
        assertThat(folder.resolve("seen"))
                .content()
                .contains("CLAVIGER_WAIT=1ms", "CLAVIGER_LOCK=a", "CLAVIGER_LOCK=b", "CLAVIGER_LOCK=c")
                .doesNotContainPattern("CLAVIGER_(SKIP|AT_LEAST|SHARED|EXCLUSIVE|CAPACITY|PERMITS)=");
    }

    @Test
    void aFullPipeKeepsNeitherASignalNorTheWaitFromEndingAWatch() throws Exception {
        try (LockClient client = LockClient.connect(server.url())) {
            for (int i = 0; i < 8; i++) {
                client.keyValues().put("large/" + i, Value.text("x".repeat(30_000)));
            }
        }
        String line = """
                mkfifo pipe; exec 3<>pipe
                claviger watch --json --records --prefix large/ >pipe &
                read -rn 1 <&3; kill $!; wait $!; echo $?
                claviger watch --json --records --prefix large/ --wait 0s >pipe 2>/dev/null; echo $?
                """;
        assertThat(run("bash", line).out()).isEqualTo("0\n125\n");
    }
}

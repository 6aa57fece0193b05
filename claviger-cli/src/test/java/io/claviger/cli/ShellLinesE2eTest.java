package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @ParameterizedTest
    @CsvSource(delimiter = '¦', quoteCharacter = '`', textBlock = """
            dash ¦ JOB >>log
            dash ¦ JOB >log 2>&1
            dash ¦ JOB 2>&1 | cat
            dash ¦ JOB >/dev/null
            dash ¦ JOB 2>>log
            bash ¦ exec 5>cron; rm cron; bash -c "JOB 2>>log" >&5 2>&5; true
            dash ¦ JOB && true
            dash ¦ x=$(JOB)
            bash ¦ x=$(JOB)
            dash ¦ echo "JOB; true" >script; dash script >log
            bash ¦ echo "JOB; true" >script; bash script >log
            dash ¦ dash -c "JOB; true" | cat
            dash ¦ dash -c "JOB; true" >log
            bash ¦ exec > >(cat >log); JOB; true
            bash ¦ JOB > >(tee -a log); true
            bash ¦ JOB > >(sort | tee -a log); true
            bash ¦ JOB > >(cat >log) 2>&1; true
            bash ¦ JOB > >(cat >>log); true
            bash ¦ JOB > >(sed s/^/out:/); true
            dash ¦ JOB | tee -a log
            dash ¦ perl -e 'open my $out, "-|", @ARGV; print <$out>' JOB
            dash ¦ perl -e 'fork or open(STDOUT, ">out") && exec @ARGV; wait' JOB
            dash ¦ claviger run job -- touch ran | cat >new
            dash ¦ claviger run --once v1 --again job -- touch ran | cat >new
            """)
    void O19_aCorrectLineRuns(String shell, String line) throws Exception {
        assertThat(run(shell, line)).isEqualTo(new Program.Result(0, "", ""));
        assertThat(folder.resolve("ran")).exists();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '¦', textBlock = """
            logger      ¦ #!/bin/sh           ¦ cat >log                    ¦ JOB | logger -t job
            mail        ¦ #!/bin/sh           ¦ cat >log                    ¦ JOB | sort | mail -s job ops
            ts          ¦ #!/usr/bin/env perl ¦ print <STDIN>               ¦ JOB | ts >>log
            systemd-cat ¦ #!/usr/bin/perl     ¦ socketpair OUT, IN, 1, 1, 0; open STDOUT, ">&OUT"; exec "cat" ¦ JOB | systemd-cat
            """)
    void O19_aPipeIntoALogIsSpared(String program, String interpreter, String code, String line) throws Exception {
        script(program, interpreter + "\n" + code + "\n");
        O19_aCorrectLineRuns("dash", line);
    }

    @Test
    void O19_aLogOfALaterStageDoesNotSpareThePipeline() throws Exception {
        script("logger", "#!/bin/sh\ncat >log\n");
        assertThat(run("dash", "JOB | (cat >part; touch uploaded) | logger").status())
                .isEqualTo(143);
        assertThat(folder.resolve("uploaded")).doesNotExist();
    }

    /** The last two are harmless, but look the same. */
    @ParameterizedTest
    @CsvSource(delimiter = '¦', textBlock = """
            dash ¦ 143 ¦ JOB | gzip >new && touch uploaded
            bash ¦ 143 ¦ JOB | gzip >new && touch uploaded
            dash ¦ 143 ¦ JOB | (cat >part; touch uploaded)
            dash ¦ 143 ¦ JOB | (cat >part; cat part) | (cat; touch uploaded)
            dash ¦ 137 ¦ JOB | (trap '' TERM; cat >part; touch uploaded)
            dash ¦ 143 ¦ CLAVIGER_PERL=none JOB | gzip >new && touch uploaded
            dash ¦ 143 ¦ claviger run --skip job -- touch ran | gzip >new && touch uploaded
            dash ¦ 143 ¦ CLAVIGER_WIAT=1 JOB | gzip >new && touch uploaded
            bash ¦ 2   ¦ JOB > >(gzip >new && touch uploaded); exit
            bash ¦ 2   ¦ JOB > >(gzip | cat >new && touch uploaded); exit
            bash ¦ 2   ¦ JOB > >(gzip | cat >new; touch uploaded); exit
            dash ¦ 143 ¦ JOB | tee -a log >new && touch uploaded
            dash ¦ 143 ¦ JOB | sort >new 2>&1 && touch uploaded
            dash ¦ 143 ¦ JOB | sort -o new && touch uploaded
            dash ¦ 2   ¦ JOB >file && touch uploaded
            bash ¦ 2   ¦ JOB >file
            dash ¦ 2   ¦ JOB >out.log 2>err.log || { cat err.log; exit 2; }
            dash ¦ 143 ¦ JOB | tee log
            """)
    void O19_aLineThatAStandByWouldFeedWithNothingIsRefused(String shell, int status, String line) throws Exception {
        Program.Result result = run(shell, line);
        assertThat(result.out()).contains(REFUSAL);
        assertThat(result.status()).isEqualTo(status);
        assertThat(folder.resolve("ran")).doesNotExist();
        assertThat(folder.resolve("uploaded")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '¦', quoteCharacter = '`', textBlock = """
            timeout 100 JOB | gzip >new
            JOB 2>&1 | gzip >new
            echo "JOB >file; true" >script; dash script
            """)
    void aLineThatCannotBeToldFromACorrectOneRuns(String line) throws Exception {
        O19_aCorrectLineRuns("dash", line);
    }

    @Test
    void O19_aShellThatBecomesItsLastCommandIsRecognizedUnderCron() throws Exception {
        script("cron", "#!/usr/bin/perl\nexit(system(@ARGV) >> 8)\n");
        O19_aLineThatAStandByWouldFeedWithNothingIsRefused("dash", 2, "cron dash -c 'exec JOB >file'");
        O19_aCorrectLineRuns("dash", "cron dash -c 'exec JOB >>log'");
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

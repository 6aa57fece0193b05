package io.claviger.cli;

import static io.claviger.cli.JobLauncher.wrapper;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.process.JobFiles;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code claviger run} as a step of a pipeline: its cancellation, and the explanation of its wait. */
@Tag("full") // starts programs in each test
@Tag("release")
class CancellationE2eTest {
    /** Logs its signals under its name, and needs a moment for its clean-up. It is ready when it is no longer new. */
    private static final String TOOL = """
            my ($name, $ignores) = @ARGV;
            sub note { open my $log, '>>', 'log'; print $log "$name @_\\n"; close $log }
            $SIG{$_} = sub { note($_[0]); $stops = 1 } for qw(INT TERM);
            $SIG{$_} = sub { note($_[0]) } for qw(USR1 USR2);
            $SIG{INT} = 'IGNORE' if $ignores;
            select undef, undef, undef, 1;
            note('ready');
            select undef, undef, undef, 0.02 until $stops;
            select undef, undef, undef, 0.02 for 1 .. 30;
            note('clean');
            """;

    @TempDir
    private Path directory;

    private TestServer server;
    private LockClient others;

    @BeforeEach
    void start() throws Exception {
        server = TestServer.start();
        others = LockClient.connect(server.url());
        JobLauncher.assumeLinuxWith("perl", "setsid", "bash", "ps");
        Files.writeString(directory.resolve("tool"), TOOL);
    }

    @AfterEach
    void stop() {
        others.close();
        server.close();
    }

    /** Returns the variables that imitate a system. */
    private static List<String> on(String system) {
        return switch (system) {
            case "supervisor" -> List.of();
            case "no Perl" -> List.of("CLAVIGER_PERL=none");
            default -> List.of("CLAVIGER_PERL=none", "CLAVIGER_JAVA_OPTS=-Dclaviger.procfs=/no/proc");
        };
    }

    /** Starts a step in a process group of its own. */
    private Program step(List<String> variables, List<String> wrapper, String script) throws Exception {
        List<String> words = new ArrayList<>(List.of("setsid", "env", "--default-signal"));
        words.addAll(variables);
        words.addAll(wrapper);
        words.addAll(List.of("sh", "-c", "cd \"$0\"; " + script, directory.toString()));
        return CliPrograms.startInteractive(directory, words);
    }

    private List<String> log() {
        return JobFiles.read(directory.resolve("log")).lines().toList();
    }

    /** Sends signals when the tools are ready, and returns what they have logged before the next holder begins. */
    private List<String> cancel(Program step, int tools, String kills) throws Exception {
        await("the tools").until(() -> Files.exists(directory.resolve("log")) && log().size() == tools);
        String pid = Long.toString(step.handle().pid());
        assertThat(CliPrograms.start(Map.of(), List.of("bash", "-c", kills.replace("PID", pid)))
                        .await()
                        .status())
                .isZero();
        try (Lease next = others.lock("n").acquire(Program.TIMEOUT).orElseThrow()) {
            assertThat(next.isValid()).isTrue();
            return log().stream().filter(line -> !line.endsWith("ready")).toList();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "supervisor, run, TERM, -PID",
        "supervisor, run, TERM, PID -PID",
        "supervisor, run, INT, PID",
        "supervisor, tcpnetlock_do, TERM, -PID",
        "no Perl, run, TERM, PID -PID",
        "no Perl, run, INT, PID",
        "no /proc, run, INT, -PID"
    })
    void aCancellationReachesTheJobOnce(String system, String program, String signal, String targets) throws Exception {
        try (Program step = step(on(system), wrapper(server, program, "n"), "exec perl tool job")) {
            assertThat(cancel(step, 1, "kill -" + signal + " -- " + targets))
                    .containsExactly("job " + signal, "job clean");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"supervisor", "no Perl"})
    void aJobThatHasLeftTheGroupGetsItsSignal(String system) throws Exception {
        try (Program step = step(on(system), wrapper(server, "run", "n"), "exec setsid perl tool job")) {
            assertThat(cancel(step, 1, "kill -TERM -- -PID")).containsExactly("job TERM", "job clean");
        }
    }

    @ParameterizedTest
    @CsvSource({"supervisor, -PID", "no Perl, -PID", "no /proc, -PID", "no /proc, PID"})
    void eachChildOfAScriptGetsOneTerm_andEndsBeforeTheRelease(String system, String target) throws Exception {
        String script = "setsid perl tool outside & perl tool inside; echo deployed";
        try (Program step = step(on(system), wrapper(server, "run", "n"), script)) {
            assertThat(cancel(step, 2, "kill -TERM -- " + target))
                    .containsExactlyInAnyOrder("inside TERM", "inside clean", "outside TERM", "outside clean");
            assertThat(step.status()).isEqualTo(143);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"supervisor", "no Perl"})
    void afterAnInterruptOnlyTheChildrenThatIgnoreItGetTerm(String system) throws Exception {
        String script = "trap 'exit 130' INT; perl tool deaf 1 & perl tool hearing & wait";
        try (Program step = step(on(system), wrapper(server, "run", "n"), script)) {
            assertThat(cancel(step, 2, "kill -INT -- -PID"))
                    .containsExactlyInAnyOrder("hearing INT", "hearing clean", "deaf TERM", "deaf clean");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "supervisor, run",
        "supervisor, tcpnetlock_do",
        "no Perl, run",
        "no Perl, tcpnetlock_do",
        "no /proc, run"
    })
    void afterAnInterruptAScriptStartsNoFurtherStep(String system, String program) throws Exception {
        // Bash would go on after the step, which handles INT. The step waits for the end of its shell.
        Files.writeString(directory.resolve("step"), """
                sub note { open my $log, '>>', 'log'; print $log "step @_\\n"; close $log }
                my $shell = getppid;
                $SIG{$_} = sub { note($_[0]) } for qw(INT TERM);
                select undef, undef, undef, 1;
                note('ready');
                select undef, undef, undef, 0.02 while getppid == $shell;
                select undef, undef, undef, 0.3;
                note('clean');
                """);
        String script = "echo 'perl step; echo published >>log' >site; echo site >sites; exec xargs -a sites bash";
        try (Program step = step(on(system), wrapper(server, program, "n"), script)) {
            // Only /proc shows that the step does not ignore INT.
            assertThat(cancel(step, 1, "kill -INT -- -PID"))
                    .isEqualTo(
                            system.equals("no /proc")
                                    ? List.of("step INT", "step TERM", "step clean")
                                    : List.of("step INT", "step clean"));
            assertThat(step.err()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"supervisor", "no Perl"})
    void aChildThatOutlastsAnInterruptGetsTermBeforeKill(String system) throws Exception {
        String script = "sed 's/qw(INT TERM)/qw(TERM)/; s/qw(USR1 USR2)/qw(INT)/' tool >server; echo server >name;"
                + " exec xargs -a name perl server";
        try (Program step = step(on(system), wrapper(server, "run", "n"), script)) {
            assertThat(cancel(step, 1, "kill -INT -- -PID"))
                    .containsExactly("server INT", "server TERM", "server clean");
            assertThat(step.err()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"supervisor", "no Perl"})
    void aSignalToTheDirectChildrenIsNoSignalToTheGroup(String system) throws Exception {
        try (Program step = step(on(system), wrapper(server, "run", "n"), "perl tool grandchild; true")) {
            assertThat(cancel(step, 1, "kill -TERM PID $(ps -o pid= --ppid PID)"))
                    .containsExactly("grandchild TERM", "grandchild clean");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"supervisor", "no Perl"})
    void aChildThatBeginsAfterTheSignalGetsTerm(String system) throws Exception {
        String late = "trap 'perl tool late & until grep -q late log; do sleep 0.1; done; exit 1' TERM";
        try (Program step = step(on(system), wrapper(server, "run", "n"), late + "; perl tool early & wait")) {
            assertThat(cancel(step, 1, "kill -TERM -- -PID"))
                    .containsExactlyInAnyOrder("early TERM", "early clean", "late TERM", "late clean");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"supervisor", "no Perl"})
    void aSenderThatRepeatsItsSignalSeesTheEnd(String system) throws Exception {
        try (Program step = step(on(system), wrapper(server, "run", "n"), "echo ready >log; exec sleep 600")) {
            cancel(step, 1, "while kill PID 2>/dev/null; do sleep 0.005; done");
            assertThat(step.status()).isEqualTo(143);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"supervisor", "no Perl"})
    void aSignalToTheGroupHidesNoOtherSignal_andNoLaterOne(String system) throws Exception {
        String kills = "kill -USR1 -- -PID; sleep 0.1; kill -USR2 PID; until [ $(grep -c USR1 '"
                + directory.resolve("log") + "') -gt 1 ]; do kill -USR1 PID; sleep 0.1; done; kill PID";
        try (Program step = step(on(system), wrapper(server, "run", "n"), "exec perl tool job")) {
            assertThat(cancel(step, 1, kills)).containsOnlyOnce("job USR2", "job TERM");
        }
    }

    @Test
    void aSignalToTheWitnessAloneIsNoSignalToTheGroup() throws Exception {
        try (Program step = step(on("no Perl"), wrapper(server, "run", "n"), "exec perl tool job")) {
            String grandchildren = "$(ps -o pid= --ppid \"$(ps -o pid= --ppid PID | xargs)\")";
            assertThat(cancel(step, 1, "kill " + grandchildren + " && kill PID"))
                    .containsExactly("job TERM", "job clean");
        }
    }

    @Test
    void aWitnessThatWasKilledAloneIsReplaced() throws Exception {
        try (Program step = step(on("no Perl"), wrapper(server, "run", "n"), "exec perl tool job")) {
            String kills = "cats() { ps -o pid= --ppid \"$(ps -o pid= --ppid PID | xargs)\"; }; old=$(cats); kill $old;"
                    + " until new=$(cats) && [ \"$new\" != \"$old\" ]; do sleep 0.05; done; kill -INT -- -PID";
            assertThat(cancel(step, 1, kills)).containsExactly("job INT", "job clean");
        }
    }

    @Test
    void anInterruptEndsANestedWaitInTheBackground() throws Exception {
        String nested = "'" + String.join("' '", wrapper(server, "run", "busy")) + "' true & wait";
        try (Lease busy = others.lock("busy").acquire();
                Program step = step(List.of(), wrapper(server, "run", "n", "--grace=20s"), nested)) {
            await("its wait").until(() -> server.waiters(busy.name()) == 1);
            CliPrograms.start(Map.of(), List.of("bash", "-c", "kill -INT -- -" + step.pid()))
                    .await();
            assertThat(step.status()).isEqualTo(130);
            assertThat(step.err()).isEmpty();
        }
    }

    @Test
    void anAcquireThatWaitsForItsOwnCallerSaysSo() throws Exception {
        String acquire = "exec '" + JobLauncher.HOME.resolve("bin/claviger") + "' acquire --lease 1m --handle handle n";
        try (Program step = step(List.of(), wrapper(server, "run", "n"), acquire)) {
            await("the explanation").until(() -> step.err().contains("A caller of this command holds 'n'"));
            step.handle().destroy();
            assertThat(step.status()).isEqualTo(143);
        }
    }

    @Test
    void withoutProcTheLabelStillNamesTheHost() throws Exception {
        List<String> variables = new ArrayList<>(List.of("env", "-u", "HOSTNAME"));
        variables.addAll(on("no /proc"));
        try (Program step = step(variables, wrapper(server, "run", "n"), "uname -n; read -r line")) {
            step.awaitOut("\n");
            assertThat(others.holders("n").get(0).label()).contains(step.out().strip() + " pid ");
        }
    }

    @Test
    void aPipelineLearnsWhoHoldsTheLock_andCronDoesNot() throws Exception {
        Lease held = others.lock("n").acquire();
        try (Program cron = step(List.of("CI=false"), wrapper(server, "run", "n"), "true")) {
            await("its wait").until(() -> server.waiters("n") == 1);
            try (Program pipeline = step(List.of("CI=true"), wrapper(server, "run", "n"), "true")) {
                await("the explanation").until(() -> pipeline.err().endsWith("Waiting\n"));
                held.close();
                assertThat(pipeline.status()).isZero();
                assertThat(pipeline.err())
                        .startsWith("claviger run: n is taken: ")
                        .hasLineCount(1);
            }
            assertThat(cron.status()).isZero();
            assertThat(cron.err()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommandThatWaitsForItsOwnCallerSaysSo(boolean hidesVariables) throws Exception {
        List<String> nested =
                hidesVariables ? wrapper(server, "run", "n") : wrapper(server, "run", "n", "--label=mine");
        nested.addAll(hidesVariables ? List.of("env", "-u", "CLAVIGER_LOCK") : List.of());
        nested.addAll(wrapper(server, "run", "n"));
        try (Program step = step(List.of(), nested, "true")) {
            await("the explanation").until(() -> step.err().contains("A caller of this command holds 'n'"));
            step.handle().destroy();
            assertThat(step.status()).isEqualTo(143);
        }
    }

    /** Stops the step when its tool is ready: by a signal to its first process, or through the watchdog. */
    private void stop(Program step, String how) throws Exception {
        await("the tool").until(() -> log().contains("job ready"));
        if (how.equals("watchdog")) {
            step.handle()
                    .children()
                    .filter(child -> child.info().command().orElse("").endsWith("/java"))
                    .forEach(ProcessHandle::destroyForcibly);
        } else {
            step.handle().destroy();
        }
        step.status();
    }

    @ParameterizedTest
    @CsvSource({"supervisor, signal", "no Perl, signal", "supervisor, watchdog"})
    void theProgramsOfATrapGetNoTerm(String system, String how) throws Exception {
        Files.writeString(
                directory.resolve("script"), "trap 'sleep 1 && echo cleaned >>log; exit' TERM; perl tool job");
        try (Program step = step(on(system), wrapper(server, "run", "n", "--grace=1m"), "sh script; true")) {
            stop(step, how);
            assertThat(log()).containsExactly("job ready", "job TERM", "job clean", "cleaned");
        }
    }

    @ParameterizedTest
    @CsvSource({"supervisor, signal", "no Perl, signal", "supervisor, watchdog"})
    void theJobOfANestedRunGetsOneTerm(String system, String how) throws Exception {
        String nested = "'" + String.join("' '", wrapper(server, "run", "inner")) + "' perl tool job; true";
        try (Program step = step(on(system), wrapper(server, "run", "n", "--grace=1m"), nested)) {
            stop(step, how);
            assertThat(log()).containsExactly("job ready", "job TERM", "job clean");
        }
    }
}

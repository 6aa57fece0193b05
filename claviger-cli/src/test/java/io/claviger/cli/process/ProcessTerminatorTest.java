package io.claviger.cli.process;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops processes that only wait for their input. The exit status shows the first signal that each has got. */
class ProcessTerminatorTest {
    private static final int BY_TERM = 143;
    private static final int BY_KILL = 137;
    private static final Duration SHORT = Duration.ofMillis(20);
    private static final Duration LONG = Duration.ofHours(1);

    private final List<String> reported = new ArrayList<>();
    private final List<Process> started = new ArrayList<>();

    @AfterEach
    void stop() {
        started.forEach(Process::destroyForcibly);
    }

    private Process start(String... words) throws IOException {
        Process process = new ProcessBuilder(words).start();
        started.add(process);
        return process;
    }

    private ProcessTerminator after(Signals.Kind signal, Process process, Duration grace) {
        ProcessTerminator terminator = new ProcessTerminator(grace, LONG, reported::add);
        terminator.skipTerm(Map.of(process.toHandle(), signal));
        return terminator;
    }

    private int statusAfterOneStep(Signals.Kind signal, Process process) throws Exception {
        after(signal, process, LONG).step(List.of(process.toHandle()));
        process.getOutputStream().close();
        return process.waitFor();
    }

    private static int statusAfterAllSteps(ProcessTerminator terminator, Process process) throws Exception {
        await("the end of the process").until(() -> terminator.step(List.of(process.toHandle())) && !process.isAlive());
        return process.waitFor();
    }

    @Test
    void onlyAShellThatHasGotIntGetsASecondSignalDuringTheGrace() throws Exception {
        assertThat(statusAfterOneStep(Signals.Kind.INT, start("sh"))).isEqualTo(BY_TERM);
        assertThat(statusAfterOneStep(Signals.Kind.TERM, start("sh"))).isZero();
        assertThat(statusAfterOneStep(Signals.Kind.INT, start("cat"))).isZero();
    }

    @Test
    void aShellIsKnownByItsName_thoughItsFileHasAnother(@TempDir Path directory) throws Exception {
        assumeTrue(ProcFsReader.exists(), "needs Linux");
        Path link = Files.createSymbolicLink(directory.resolve("ash"), Path.of("/usr/bin/perl"));
        assumeTrue(Files.isExecutable(link), "needs perl");
        assertThat(statusAfterOneStep(Signals.Kind.INT, start(link.toString()))).isEqualTo(BY_TERM);
    }

    @Test
    void aProcessThatOutlastsIntGetsTermBeforeKill() throws Exception {
        Process process = start("cat");
        assertThat(statusAfterAllSteps(after(Signals.Kind.INT, process, SHORT), process))
                .isEqualTo(BY_TERM);
    }

    @Test
    void aLateTermDelaysKillByOneSecondAtMost() throws Exception {
        Process process = start("sh", "-c", "trap '' TERM; exec cat");
        await("the trap").until(() -> process.info().command().orElse("").endsWith("cat"));
        assertThat(statusAfterAllSteps(after(Signals.Kind.INT, process, Duration.ofMillis(1100)), process))
                .isEqualTo(BY_KILL);
        assertThat(reported).singleElement().asString().contains("still running 1 s after TERM, sending KILL");
    }

    @Test
    void aProcessThatOutlastsTermGetsKill() throws Exception {
        Process process = start("cat");
        assertThat(statusAfterAllSteps(after(Signals.Kind.TERM, process, SHORT), process))
                .isEqualTo(BY_KILL);
        assertThat(reported).singleElement().asString().contains("0.02 s after TERM, sending KILL");
    }

    @Test
    void withoutTheLockThereIsNoLateTerm_andTheWarningNamesInt() throws Exception {
        Process process = start("cat");
        ProcessTerminator terminator = after(Signals.Kind.INT, process, SHORT);
        terminator.onLockLost();
        assertThat(statusAfterAllSteps(terminator, process)).isEqualTo(BY_KILL);
        assertThat(reported).singleElement().asString().contains("0.02 s after INT, sending KILL");
    }

    @Test
    void withoutAGraceTheWarningNamesNoSignal() throws Exception {
        Process process = start("cat");
        assertThat(statusAfterAllSteps(after(Signals.Kind.INT, process, Duration.ZERO), process))
                .isEqualTo(BY_KILL);
        assertThat(reported).singleElement().asString().contains("still running now, sending KILL");
    }

    @Test
    void aProcessThatStartsAfterTheTermGetsOnlyKill() throws Exception {
        ProcessTerminator terminator = new ProcessTerminator(LONG, LONG, reported::add);
        Process first = start("cat");
        terminator.step(List.of(first.toHandle()));
        assertThat(first.waitFor()).isEqualTo(BY_TERM);
        Process cleanUp = start("cat");
        terminator.step(List.of(cleanUp.toHandle()));
        terminator.killNow();
        assertThat(statusAfterAllSteps(terminator, cleanUp)).isEqualTo(BY_KILL);
    }
}

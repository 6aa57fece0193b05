package io.claviger.cli.process;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A command that this JVM runs itself, on a system without the means for a {@link Supervisor}. The command gets only
 * the standard streams, and the limits and the signal mask of the JVM.
 */
final class UnsupervisedProcess implements CommandProcess {
    /**
     * Kills the command if this JVM dies: the script reads the id of the command, and then waits for the end of its input. On
     * Linux, it finds the descendants by their mark.
     */
    private static final String GUARD = """
            trap '' HUP INT QUIT TERM USR1 USR2 ALRM PIPE TSTP
            PATH=/usr/bin:/bin:$PATH
            read -r command
            read -r nothing
            for round in 1 2 3; do
              kill -s KILL $command $(grep -lsF "$1" /proc/[0-9]*/environ | cut -d/ -f3)
              command=
            done
            """;

    /** In a session of its own, the guard outlives a KILL to the process group. */
    private static final String SETSID = "/usr/bin/setsid";

    /** These would end the JVM, or crash it. */
    private static final List<String> USER_SIGNALS = List.of("USR1", "USR2");

    private final Process process;
    private final Process guard;
    private volatile boolean signalled;

    private UnsupervisedProcess(Process process, Process guard) {
        this.process = process;
        this.guard = guard;
    }

    static UnsupervisedProcess start(LockedCommand.LaunchSpec spec, Map<String, String> environment, String mark)
            throws CannotRunException {
        ProcessBuilder builder = new ProcessBuilder(spec.words()).inheritIO();
        // Variables that stay as they are keep their bytes, also if Java cannot decode them.
        Map<String, String> inherited = builder.environment();
        inherited.keySet().removeIf(name -> !environment.containsKey(name));
        environment.forEach((name, value) -> {
            if (!value.equals(inherited.get(name))) {
                inherited.put(name, value);
            }
        });
        try {
            UnsupervisedProcess child = startGuarded(builder, mark);
            USER_SIGNALS.forEach(name -> Signals.handle(name, () -> child.send(name)));
            // Without its guard, the command counts as ended by that signal. The tool then stops all of its processes.
            var unused = CompletableFuture.anyOf(child.process.onExit(), child.guard.onExit())
                    .thenAccept(ended -> spec.onEnd().accept(((Process) ended).exitValue()));
            return child;
        } catch (IOException e) {
            throw CannotRunException.of(spec.words().get(0), e);
        }
    }

    private static UnsupervisedProcess startGuarded(ProcessBuilder command, String mark) throws IOException {
        List<String> words = new ArrayList<>(List.of("/bin/sh", "-c", GUARD, "lock-guard", mark));
        if (new File(SETSID).canExecute()) {
            words.add(0, SETSID);
        }
        Process guard = new ProcessBuilder(words)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            UnsupervisedProcess child = new UnsupervisedProcess(command.start(), guard);
            child.notifyGuard();
            return child;
        } catch (IOException e) {
            guard.destroyForcibly();
            throw e;
        }
    }

    private void notifyGuard() {
        try {
            OutputStream input = guard.getOutputStream();
            input.write((process.pid() + "\n").getBytes(StandardCharsets.US_ASCII));
            input.flush();
        } catch (IOException killed) {
            // The command still runs under its lock.
        }
    }

    @Override
    public Optional<ProcessHandle> handle() {
        return Optional.of(process.toHandle());
    }

    @Override
    public boolean isAlive() {
        return process.isAlive() && guard.isAlive();
    }

    @Override
    public void forwardSignal(Signals.Kind kind) {
        signalled = true;
        if (kind != Signals.Kind.INT || !Signals.terminalInterruptsCommand()) {
            send(kind.name());
        }
    }

    private void send(String signal) {
        signalled = true;
        if (process.isAlive()) {
            Signals.send(signal, process.toHandle());
        }
    }

    @Override
    public boolean wasSignalled() {
        return signalled;
    }

    @Override
    public void finish() {
        guard.destroyForcibly(); // This sends KILL before it closes the guard's input.
    }
}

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
import java.util.concurrent.TimeUnit;

/**
 * A command that this JVM runs itself, on a system without the means for a {@link Supervisor}. The command gets only
 * the standard streams, and the limits and the signal mask of the JVM.
 *
 * <p>Its environment passes through the launcher's shell, which may drop variables with unusual names. Only HUP, INT,
 * TERM, USR1 and USR2 are passed on to it.
 */
final class UnsupervisedProcess implements CommandProcess {
    /**
     * Kills the command if this JVM dies: the script prints a line when signals can no longer end it, reads the id of the
     * command, and then waits for the end of its input. On Linux, it finds the descendants by their mark.
     */
    private static final String GUARD = """
            trap '' HUP INT QUIT TERM USR1 USR2 ALRM PIPE TSTP
            echo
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

    /** Without {@code /proc}, a process is found only while its parent lives. So the search is repeated this often. */
    private static final long SEARCH_MILLIS = 200;

    private final Process process;
    private final ProcessTree tree;
    private final GroupWitness witness;
    private final StopRequests askedToStop = new StopRequests();
    private final Process guard;
    private volatile boolean signalled;

    private UnsupervisedProcess(Process process, Process guard, GroupWitness witness, String mark) {
        this.witness = witness;
        this.tree = new ProcessTree(Optional.of(process.toHandle()), mark);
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
        GroupWitness witness = new GroupWitness();
        witness.start();
        try {
            UnsupervisedProcess child = startGuarded(builder, witness, mark);
            witness.commandStarted();
            USER_SIGNALS.forEach(
                    name -> Signals.handle(name, () -> child.forward(name, Signals.number(name), System.nanoTime())));
            if (!ProcFsReader.exists()) {
                Thread search = new Thread(child::searchUntilEnd, "search");
                search.setDaemon(true);
                search.start();
            }
            // Without its guard, the command counts as ended by that signal. The tool then stops all of its processes.
            var unused = CompletableFuture.anyOf(child.process.onExit(), child.guard.onExit())
                    .thenAccept(ended -> spec.onEnd().accept(((Process) ended).exitValue()));
            return child;
        } catch (IOException e) {
            witness.stop();
            throw CannotRunException.of(spec.words().get(0), e);
        }
    }

    private static UnsupervisedProcess startGuarded(ProcessBuilder command, GroupWitness witness, String mark)
            throws IOException {
        List<String> words = new ArrayList<>(List.of("/bin/sh", "-c", GUARD, "lock-guard", mark));
        if (new File(SETSID).canExecute()) {
            words.add(0, SETSID);
        }
        Process guard = new ProcessBuilder(words)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            // Until then, a Ctrl-C would end the guard, and the tool would stop a command that handles the signal.
            guard.getInputStream().read();
            witness.awaitReady();
            UnsupervisedProcess child = new UnsupervisedProcess(command.start(), guard, witness, mark);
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

    private void searchUntilEnd() {
        try {
            do {
                tree.running();
            } while (!process.waitFor(SEARCH_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public ProcessTree tree() {
        return tree;
    }

    @Override
    public boolean isAlive() {
        return process.isAlive() && guard.isAlive();
    }

    @Override
    public void forwardSignal(Signals.Kind kind, long arrivedNanos) {
        forward(kind.name(), kind.number(), arrivedNanos);
    }

    private void forward(String signal, int number, long arrivedNanos) {
        signalled = true;
        if (!process.isAlive()) {
            // The search for processes takes a moment for each signal, and many may be queued.
            return;
        }
        Optional<GroupWitness.GroupSignal> toGroup =
                witness.signal(arrivedNanos).filter(got -> got.number() == number);
        // The search comes first, because the signal makes orphans.
        List<ProcessHandle> running = tree.running();
        boolean hasIt = toGroup.isPresent() && reached(toGroup.get(), running).contains(process.toHandle());
        if (!hasIt && process.isAlive()) {
            Signals.send(signal, process.toHandle());
        }
        toGroup.ifPresent(any -> witness.handled());
    }

    /** Returns the processes in the group, and notes those that its signal has asked to stop. */
    private List<ProcessHandle> reached(GroupWitness.GroupSignal signal, List<ProcessHandle> running) {
        List<ProcessHandle> members = ProcessGroups.inOwnGroup(running);
        members.stream()
                .filter(each -> each.info()
                        .startInstant()
                        .filter(start -> start.isBefore(signal.notBefore()))
                        .isPresent())
                .forEach(each -> noteStopRequest(each, signal.number()));
        return members;
    }

    /** The background processes of a shell ignore INT, and only {@code /proc} shows that. */
    private void noteStopRequest(ProcessHandle process, int signal) {
        if (signal == Signals.Kind.TERM.number()) {
            askedToStop.add(process, Signals.Kind.TERM);
        } else if (signal == Signals.Kind.INT.number()
                && ProcFsReader.stat(Long.toString(process.pid()))
                        .filter(stat -> !stat.ignores(signal))
                        .isPresent()) {
            askedToStop.add(process, Signals.Kind.INT);
        }
    }

    @Override
    public Map<ProcessHandle, Signals.Kind> askedToStop() {
        // The command may die of the signal before this JVM handles it.
        if (askedToStop.recent().isEmpty()) {
            witness.signal(System.nanoTime()).ifPresent(signal -> reached(signal, tree.running()));
        }
        return askedToStop.recent();
    }

    @Override
    public boolean wasSignalled() {
        return signalled || !guard.isAlive();
    }

    @Override
    public boolean inheritsIgnoredHup() {
        // The JVM installs no handler for a HUP that its caller ignores.
        return ProcFsReader.stat("self")
                .filter(stat -> stat.ignores(Signals.Kind.HUP.number()))
                .isPresent();
    }

    @Override
    public void finish() {
        witness.stop();
        guard.destroyForcibly(); // This sends KILL before it closes the guard's input.
    }
}

package io.claviger.cli.process;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A command that the {@link Supervisor} runs. It has the arguments, the environment and all other state of the caller. */
final class SupervisedProcess implements CommandProcess, Supervisor.MessageListener {
    private static final int KILLED = 137;

    /** A deadline is sent only if it is this much later than the previous one. Smaller changes come from rounding. */
    private static final Duration DEADLINE_STEP = Duration.ofMillis(30);

    private final Supervisor supervisor;
    private final String program;
    private final String mark;
    private final IntConsumer onEnd;
    private final StopRequests askedToStop = new StopRequests();
    private final CountDownLatch responded = new CountDownLatch(1);

    /** The uptime at which the watchdog kills the command; zero if there is none. */
    private Duration deadline = Duration.ZERO;

    private boolean expired;

    private volatile @Nullable ProcessTree tree;
    private volatile @Nullable CannotRunException failure;
    private volatile boolean ended;
    private volatile boolean signalled;
    private volatile boolean inheritsIgnoredHup;
    private volatile Optional<List<Long>> orphans = Optional.empty();

    private SupervisedProcess(Supervisor supervisor, String program, String mark, IntConsumer onEnd) {
        this.supervisor = supervisor;
        this.program = program;
        this.mark = mark;
        this.onEnd = onEnd;
    }

    /** @param environment the command's environment, as far as this JVM can see it; only the changes are sent */
    static SupervisedProcess start(
            Supervisor supervisor, LockedCommand.LaunchSpec spec, Map<String, String> environment, String mark)
            throws CannotRunException, InterruptedException {
        SupervisedProcess process =
                new SupervisedProcess(supervisor, spec.words().get(0), mark, spec.onEnd());
        supervisor.listen(process);
        supervisor.send(words(spec.words(), supervisor.arguments())
                + changes(environment)
                + "start " + mark + " " + seconds(spec.grace()) + " "
                + process.nextDeadline(spec.timeLeft()).orElse("") + "\n");
        process.awaitResponse(spec.timeLeft().get());
        return process;
    }

    /** Names the words by their position among the arguments, because Java may have decoded them with loss. */
    private static String words(List<String> words, List<String> arguments) {
        Deque<String> lines = new ArrayDeque<>();
        int end = arguments.size();
        for (int i = words.size() - 1; i >= 0; i--) {
            int at = arguments.subList(0, end).lastIndexOf(words.get(i));
            lines.addFirst(at < 0 ? "word " + hex(words.get(i)) + "\n" : "argument " + at + "\n");
            end = at < 0 ? end : at;
        }
        return String.join("", lines);
    }

    private static String changes(Map<String, String> environment) {
        Map<String, String> before = new HashMap<>(CallerEnvironment.variables());
        StringBuilder lines = new StringBuilder();
        environment.forEach((name, value) -> {
            if (!value.equals(before.remove(name))) {
                lines.append("variable ").append(hex(name + "=" + value)).append('\n');
            }
        });
        before.keySet()
                .forEach(name -> lines.append("variable ").append(hex(name)).append('\n'));
        return lines.toString();
    }

    private static String hex(String text) {
        // The charset in which the JVM has decoded its arguments.
        return HexFormat.of().formatHex(text.getBytes(Charset.forName(System.getProperty("sun.jnu.encoding"))));
    }

    private static String seconds(Duration time) {
        return time.toMillis() + "e-3"; // Perl reads an exponent.
    }

    private void awaitResponse(Optional<Duration> timeLeft) throws CannotRunException, InterruptedException {
        // A supervisor that is stopped does not respond. After the deadline, it no longer starts the command.
        responded.await(timeLeft.map(Duration::toNanos).orElse(Long.MAX_VALUE), TimeUnit.NANOSECONDS);
        CannotRunException refused = failure;
        if (refused != null) {
            throw refused;
        }
        if (tree == null) {
            throw CannotRunException.notStarted(ended ? KILLED : CannotRunException.LOCK_ENDED);
        }
    }

    @Override
    public void receive(List<String> message) {
        switch (message.get(0)) {
            case "process" -> {
                inheritsIgnoredHup = message.get(2).equals("nohup");
                tree = new ProcessTree(ProcessHandle.of(Long.parseLong(message.get(1))), mark);
            }
            case "orphans" ->
                orphans =
                        Optional.of(message.stream().skip(1).map(Long::valueOf).toList());
            case "reached" ->
                ProcessHandle.of(Long.parseLong(message.get(1)))
                        .ifPresent(process -> askedToStop.add(process, Signals.Kind.valueOf(message.get(2))));
            case "running" -> responded.countDown();
            case "failed" -> {
                String reason = new String(HexFormat.of().parseHex(message.get(2)), StandardCharsets.UTF_8);
                fail(CannotRunException.ofErrno(program, Integer.parseInt(message.get(1)), reason));
            }
            case "refused" -> fail(CannotRunException.notStarted(Integer.parseInt(message.get(1))));
            case "ended" -> end(Integer.parseInt(message.get(1)), message.get(2).equals("signal"));
            default -> throw new IllegalStateException("unknown message of the supervisor: " + message);
        }
    }

    /** The command counts as ended by a signal, so that the tool stops all of its processes. */
    @Override
    public void onSupervisorKilled() {
        end(KILLED, true);
        responded.countDown();
    }

    private void fail(CannotRunException problem) {
        failure = problem;
        responded.countDown();
        // If the caller has stopped waiting for the response, it waits for the end.
        end(problem.status(), false);
    }

    private void end(int status, boolean bySignal) {
        // Also after the command's end, because its work in the background must then stop.
        if (bySignal) {
            signalled = true;
        }
        if (!ended) {
            ended = true;
            onEnd.accept(status);
        }
    }

    @Override
    public ProcessTree tree() {
        return Objects.requireNonNull(tree);
    }

    @Override
    public Map<ProcessHandle, Signals.Kind> askedToStop() {
        return askedToStop.recent();
    }

    @Override
    public boolean isAlive() {
        return !ended;
    }

    /** The supervisor has already forwarded the signal. */
    @Override
    public void forwardSignal(Signals.Kind kind, long arrivedNanos) {}

    @Override
    public boolean wasSignalled() {
        return signalled;
    }

    @Override
    public boolean inheritsIgnoredHup() {
        return inheritsIgnoredHup;
    }

    @Override
    public Optional<List<Long>> orphans() {
        return orphans;
    }

    @Override
    public void killAfter(Supplier<Optional<Duration>> timeLeft) {
        nextDeadline(timeLeft).ifPresent(time -> supervisor.sendToWatchdog("deadline " + time + "\n"));
    }

    private Optional<String> nextDeadline(Supplier<Optional<Duration>> timeLeft) {
        // In this order, a pause between the two calls makes the deadline earlier, not later.
        Duration now = ProcFsReader.uptime();
        expired |= hasPassed(now);
        Optional<Duration> next =
                timeLeft.get().map(now::plus).filter(time -> time.compareTo(deadline.plus(DEADLINE_STEP)) > 0);
        deadline = next.orElse(deadline);
        return next.map(SupervisedProcess::seconds);
    }

    private boolean hasPassed(Duration uptime) {
        return !deadline.isZero() && uptime.compareTo(deadline) >= 0;
    }

    @Override
    public boolean hasExpired() {
        return expired || hasPassed(ProcFsReader.uptime());
    }

    @Override
    public void finish() {
        supervisor.send("done\n");
        supervisor.sendToWatchdog("done\n");
    }
}

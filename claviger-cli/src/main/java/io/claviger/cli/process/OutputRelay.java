package io.claviger.cli.process;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Controls {@code lib/OutputRelay.pm}, the process that passes a command's errors on and keeps their end. */
public final class OutputRelay {
    /** The relay keeps this many bytes. */
    public static final int KEPT_BYTES = 16_384;

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

    /**
     * The end of a command's output.
     *
     * @param isCut whether the command may have printed more before it
     * @param writeError why a part of the output has not reached the caller's stream
     */
    public record End(String text, boolean isCut, Optional<String> writeError) {}

    private OutputRelay() {}

    /** Lets the command that starts next write through a relay, if this JVM has a supervisor. */
    public static void enable() {
        Supervisor.current().ifPresent(supervisor -> supervisor.send("relay\n"));
    }

    /**
     * Returns the end of the output, after the relay has passed it on or has found its reader blocked. Call it once,
     * after the end of the command. <b>Blocks</b> for 2 s at most.
     *
     * @return empty at a terminal, without a supervisor, or if the relay does not answer
     */
    public static Optional<End> fetch() throws InterruptedException {
        Optional<Supervisor> supervisor = Supervisor.current();
        if (supervisor.isEmpty()) {
            return Optional.empty();
        }
        try {
            List<String> answer = supervisor.get().askForOutput().get(ANSWER_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
            return answer.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new End(
                            decoded(answer.get(0)),
                            answer.get(0).length() == 2 * KEPT_BYTES,
                            Optional.of(decoded(answer.get(1))).filter(error -> !error.isEmpty())));
        } catch (ExecutionException | TimeoutException noAnswer) {
            return Optional.empty();
        }
    }

    /**
     * After {@link #fetch}, <b>blocks</b> until a slow reader has got the rest of the output. A message would otherwise
     * overtake it, and land in the middle of a line.
     */
    public static void awaitFlush() {
        Supervisor.current().ifPresent(Supervisor::awaitFlush);
    }

    private static String decoded(String digits) {
        return new String(HexFormat.of().parseHex(digits), StandardCharsets.UTF_8);
    }
}

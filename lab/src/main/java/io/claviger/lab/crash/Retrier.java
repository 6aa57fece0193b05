package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.ldlm.LdlmException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Retries a step while the service is unavailable. On a busy machine, a cluster can lose its leader at any moment. */
final class Retrier {
    /** Only a service that is stuck needs this long. So the result of a run does not depend on the machine's speed. */
    static final long TIMEOUT_SECONDS = 120;

    static final Retrier PLAIN = new Retrier(() -> {});

    private static final long INITIAL_BACKOFF_MILLIS = 10;
    private static final long MAX_BACKOFF_MILLIS = 250;

    private final Step abortCheck;

    interface Step {
        void run() throws IOException, InterruptedException;
    }

    interface Attempt<T> {
        T run() throws IOException, InterruptedException;
    }

    /** @param abortCheck runs before each attempt, and throws if waiting is useless */
    Retrier(Step abortCheck) {
        this.abortCheck = abortCheck;
    }

    /**
     * Retries an attempt until it succeeds.
     *
     * @param goal completes the sentence "waited for"
     * @throws IOException after {@link #TIMEOUT_SECONDS}
     */
    <T> T get(String goal, Attempt<T> attempt) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        for (long backoff = INITIAL_BACKOFF_MILLIS; ; backoff = Math.min(2 * backoff, MAX_BACKOFF_MILLIS)) {
            abortCheck.run();
            try {
                return attempt.run();
            } catch (IOException | ClavigerException | LdlmException notYet) {
                if (System.nanoTime() - end > 0) {
                    throw new IOException(
                            "waited " + TIMEOUT_SECONDS + " s for " + goal + ": " + notYet.getMessage(), notYet);
                }
            }
            Thread.sleep(backoff);
        }
    }

    /** Like {@link #get}, for a step without a result. */
    void run(String goal, Step step) throws IOException, InterruptedException {
        get(goal, () -> {
            step.run();
            return true;
        });
    }

    /** Like {@link #get}, until a condition is true. */
    void await(String goal, Attempt<Boolean> condition) throws IOException, InterruptedException {
        run(goal, () -> {
            if (!condition.run()) {
                throw new IOException("it did not happen");
            }
        });
    }

    /** Waits for something that need not happen, and returns whether it did. */
    boolean tryAwait(long millis, Attempt<Boolean> condition) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (!condition.run()) {
            abortCheck.run();
            if (System.nanoTime() - end > 0) {
                return false;
            }
            Thread.sleep(INITIAL_BACKOFF_MILLIS);
        }
        return true;
    }
}

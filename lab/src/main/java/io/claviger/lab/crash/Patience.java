package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.ldlm.LdlmException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Repeats a step while the service is away. On a busy machine, a cluster can lose its leader at any moment. */
final class Patience {
    /** Only a service that is stuck needs this long. So the result of a run does not depend on the machine's speed. */
    static final long SECONDS = 120;

    static final Patience PLAIN = new Patience(() -> {});

    private static final long FIRST_PAUSE_MILLIS = 10;
    private static final long LONGEST_PAUSE_MILLIS = 250;

    private final Step watch;

    interface Step {
        void run() throws IOException, InterruptedException;
    }

    interface Attempt<T> {
        T run() throws IOException, InterruptedException;
    }

    /** @param watch runs before each attempt, and throws if waiting is useless */
    Patience(Step watch) {
        this.watch = watch;
    }

    /**
     * Repeats an attempt until it does not fail.
     *
     * @param goal completes the sentence "waited for"
     * @throws IOException after {@link #SECONDS}
     */
    <T> T get(String goal, Attempt<T> attempt) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        for (long pause = FIRST_PAUSE_MILLIS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS)) {
            watch.run();
            try {
                return attempt.run();
            } catch (IOException | ClavigerException | LdlmException notYet) {
                if (System.nanoTime() - end > 0) {
                    throw new IOException("waited " + SECONDS + " s for " + goal + ": " + notYet.getMessage(), notYet);
                }
            }
            Thread.sleep(pause);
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
    boolean hope(long millis, Attempt<Boolean> condition) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (!condition.run()) {
            watch.run();
            if (System.nanoTime() - end > 0) {
                return false;
            }
            Thread.sleep(FIRST_PAUSE_MILLIS);
        }
        return true;
    }
}

package io.claviger.lab.crash;

import io.claviger.lab.NameValueArguments;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The length and the seed of a run. Also prints the run's summary.
 *
 * @param count the number of rounds; 0 = no limit
 * @param minutes no round starts after this time; 0 = no limit
 */
record CrashRunLimits(long count, long minutes, long seed) {
    /** Maximum number of violations to print, because all clients may report the same defect again and again. */
    private static final int MAX_SHOWN = 20;

    static CrashRunLimits of(NameValueArguments given) {
        return new CrashRunLimits(
                given.number("rounds", 0, 0, 1_000_000),
                given.number("minutes", 0, 0, 100_000),
                given.number("seed", System.nanoTime() % 1_000_000, 0, Long.MAX_VALUE));
    }

    boolean shouldContinue(int done, long beganNanos) {
        return (count == 0 || done < count)
                && (minutes == 0 || System.nanoTime() - beganNanos < TimeUnit.MINUTES.toNanos(minutes));
    }

    /**
     * Prints the result, and returns whether all rules were kept.
     *
     * @param options the further options of {@code lab/crash run} that repeat this run
     */
    boolean report(int done, long grants, long writes, List<String> violations, String options) {
        violations.stream().limit(MAX_SHOWN).forEach(violation -> System.out.println("VIOLATION " + violation));
        System.out.println(
                done + " rounds, " + grants + " grants, " + writes + " writes, " + violations.size() + " violations");
        System.out.println(
                "seed " + seed + "; repeat with: lab/crash run --rounds " + done + " --seed " + seed + options);
        return violations.isEmpty();
    }
}

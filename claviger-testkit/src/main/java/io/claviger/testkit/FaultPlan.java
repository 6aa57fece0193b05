package io.claviger.testkit;

import io.claviger.testkit.FaultProxy.Direction;
import io.claviger.testkit.FaultProxy.Ending;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A schedule of faults, made from a seed. Each fault lasts for a random time, followed by a random time without faults. The same arguments
 * make the same plan on every machine. Only the bytes that a fault affects depend on the run. Immutable. Example:
 * <pre>{@code
 * FaultPlan plan = FaultPlan.rough(seed, 200, Duration.ofMillis(50));
 * System.out.println(plan); // the expression that makes it again
 * proxy.play(plan);
 * }</pre>
 */
public final class FaultPlan {
    /** Maximum number of bytes before a cut, about the size of a few requests. */
    public static final int MAX_BYTES_UNTIL_CUT = 2_000;

    private static final Gen<Direction> DIRECTIONS = Gen.of(Direction.values());

    private final String expression;
    private final List<Step> steps;

    /**
     * A fault and its time.
     *
     * @param pause the time since the previous step
     */
    public record Step(Duration pause, Fault fault) {}

    private FaultPlan(String kind, long seed, int faults, Duration maxDuration, Gen<Fault> kinds) {
        if (faults < 0 || maxDuration.isNegative() || maxDuration.isZero()) {
            throw new IllegalArgumentException(
                    "a plan has 0 or more faults, and each lasts longer than nothing, but these" + " are " + faults
                            + " and " + maxDuration);
        }
        expression = "FaultPlan." + kind + "(" + seed + "L, " + faults + ", Duration.parse(\"" + maxDuration + "\"))";
        SplittableRandom random = new SplittableRandom(seed);
        Gen<Duration> pauses = Gen.longs(0, maxDuration.toNanos()).map(Duration::ofNanos);
        List<Step> made = new ArrayList<>(2 * faults);
        for (int i = 0; i < faults; i++) {
            made.add(new Step(pauses.next(random), kinds.next(random)));
            made.add(new Step(pauses.next(random), new Fault.Heal()));
        }
        steps = List.copyOf(made);
    }

    /**
     * Makes a plan of delays and holds. No connection is ever lost.
     *
     * @param longest the maximum length of a fault, and of the time without faults; above 0
     */
    public static FaultPlan slow(long seed, int faults, Duration longest) {
        return new FaultPlan("slow", seed, faults, longest, slowness(longest));
    }

    /**
     * Makes a plan of all faults that a {@link FaultProxy} can cause. Half of them are delays and holds. The others are cuts after up to
     * {@value #MAX_BYTES_UNTIL_CUT} bytes, black holes in one direction, refused connections and dead ends.
     *
     * @param longest the maximum length of a fault, and of the time without faults; above 0
     */
    public static FaultPlan rough(long seed, int faults, Duration longest) {
        Gen<Integer> bytes = Gen.ints(0, MAX_BYTES_UNTIL_CUT);
        Gen<Ending> endings = Gen.of(Ending.values());
        Gen<Fault> cuts =
                random -> new Fault.CutAfter(DIRECTIONS.next(random), bytes.next(random), endings.next(random));
        Gen<Fault> losses = Gen.oneOf(
                cuts, cuts, DIRECTIONS.map(Fault.BlackHole::new), Gen.of(new Fault.Refuse(), new Fault.DeadEnd()));
        return new FaultPlan("rough", seed, faults, longest, Gen.oneOf(slowness(longest), losses));
    }

    private static Gen<Fault> slowness(Duration maxDuration) {
        Gen<Duration> delays = Gen.longs(0, maxDuration.toNanos()).map(Duration::ofNanos);
        Gen<Fault> delay = random -> new Fault.Delay(DIRECTIONS.next(random), delays.next(random));
        return Gen.oneOf(delay, delay, DIRECTIONS.map(Fault.Hold::new));
    }

    /** Returns the steps in order. The last step heals. */
    public List<Step> steps() {
        return steps;
    }

    /** Returns the Java expression that makes this plan again, in one line. */
    @Override
    public String toString() {
        return expression;
    }
}

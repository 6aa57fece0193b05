package io.claviger.lab.bench.client;

import io.claviger.lab.NameValueArguments;

/**
 * The settings for one measurement of {@link CycleLoad}.
 *
 * @param workMillis how long a thread sleeps after each call, as if it did other work
 * @param pauseMillis a thread sleeps for a random time up to this before each acquire
 * @param distanceMillis how much longer each round trip to the server takes
 * @param settleMillis how long the load runs before the measurement
 * @param measureMillis the length of the measurement
 */
record CycleSettings(
        LockNameMode names,
        int threads,
        long workMillis,
        long pauseMillis,
        long distanceMillis,
        long settleMillis,
        long measureMillis) {
    static final String USAGE =
            "names=own|one [threads=16] [work=0] [pause=0] [distance=0] [settle=200] [measure=500]; times in ms";

    /** The lock names that the threads use. */
    enum LockNameMode {
        /** Each thread uses its own name. */
        OWN,
        /** All threads use the same name. */
        ONE
    }

    /**
     * Reads a line of settings.
     *
     * @throws IllegalArgumentException if a setting is unknown, missing or invalid
     */
    static CycleSettings parse(String line) {
        NameValueArguments given = new NameValueArguments(line.strip().split(" +", -1));
        CycleSettings settings = new CycleSettings(
                names(given.text("names")),
                (int) given.number("threads", 16, 1, 10_000),
                given.number("work", 0, 0, 1_000),
                given.number("pause", 0, 0, 1_000),
                given.number("distance", 0, 0, 1_000),
                given.number("settle", 200, 0, 600_000),
                given.number("measure", 500, 1, 600_000));
        given.finish();
        return settings;
    }

    private static LockNameMode names(String text) {
        return switch (text) {
            case "own" -> LockNameMode.OWN;
            case "one" -> LockNameMode.ONE;
            default -> throw new IllegalArgumentException("names is own or one, not '" + text + "'");
        };
    }
}

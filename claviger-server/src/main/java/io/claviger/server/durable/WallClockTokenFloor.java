package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.LockMachine;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lower bound from which tokens and versions continue: the wall clock in microseconds. A server cannot see that its
 * data is an old copy. But it grants less than one token per microsecond, so the clock is above every earlier token
 * (S3, K1).
 */
record WallClockTokenFloor(long wallMillis) {
    /** Clocks of different nodes may differ by this much without a warning. */
    private static final Duration TOLERANCE = Duration.ofMinutes(1);

    private static final Logger log = LoggerFactory.getLogger(WallClockTokenFloor.class);

    /**
     * Returns the number from which a new state counts.
     *
     * @throws IOException if the clock is so far in the future that few tokens would be left
     */
    long start() throws IOException {
        if (micros() > EngineLimits.MAX_FLOOR) {
            throw new IOException(wrongClock() + ". Set the clock first: tokens start at the wall clock");
        }
        return micros();
    }

    /**
     * Returns the first command of a server that begins to lead. Warns if the command will not prevent repeated tokens.
     */
    Command raise(LockMachine machine) {
        long aheadMicros = Math.max(machine.lastIndex(), machine.lastToken()) - micros();
        if (micros() > EngineLimits.MAX_FLOOR) {
            log.warn("Tokens are not raised to the wall clock, because {}. Correct the clock", wrongClock());
        } else if (aheadMicros > TimeUnit.MICROSECONDS.convert(TOLERANCE)) {
            log.warn(
                    "Tokens are {} s ahead of the wall clock; was it set back? Until it has caught up, a backup or a"
                            + " copy of the data can repeat tokens",
                    TimeUnit.MICROSECONDS.toSeconds(aheadMicros));
        }
        return new Command.RaiseCounters(micros());
    }

    private long micros() {
        return Math.max(1, TimeUnit.MILLISECONDS.toMicros(wallMillis));
    }

    private String wrongClock() {
        return "the clock of this machine shows " + Instant.ofEpochMilli(wallMillis);
    }
}

package io.claviger.once;

import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;

/** Lets the thread of one start pause between its tries, as {@link Outage} decides. */
final class OutageWait {
    private final String job;
    private final Outage outage;
    private final TimeSource time;
    private final BiConsumer<System.Logger.Level, String> log;
    private final long startNanos;
    private boolean isLogged;

    OutageWait(String job, JobStart start, TimeSource time, BiConsumer<System.Logger.Level, String> log) {
        this.job = job;
        this.outage = new Outage(start.untilNext());
        this.time = time;
        this.log = log;
        this.startNanos = time.nanoTime();
    }

    /** <b>Blocks</b> until the next try. Returns false at once if the start must give up. */
    boolean pauseAfter(RuntimeException failure) throws InterruptedException {
        Optional<Duration> pause = Outage.mayCause(failure)
                ? outage.pause(Duration.ofNanos(time.nanoTime() - startNanos))
                : Optional.empty();
        if (pause.isEmpty()) {
            return false;
        }
        CountDownLatch over = new CountDownLatch(1);
        var unused = time.schedule(over::countDown, pause.get().toNanos());
        log.accept(
                isLogged ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
                "the job " + job + " has not started, and keeps trying: " + failure.getMessage());
        isLogged = true;
        over.await();
        return true;
    }
}

package io.claviger.client;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.fixtures.server.JobScenarios;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.CronTimetable;
import io.claviger.once.Occurrence;
import io.claviger.once.Once;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;

/** Runs the shared scenarios of jobs with {@link Once#run}. */
@Tag("full")
class JobScenariosOfJavaTest extends JobScenarios {
    @Override
    protected String caller() {
        return "java";
    }

    @Override
    protected Host start(Start start) {
        LockClient client = LockClient.connect(start.url() + "&lazy=true");
        InProcessHost host = new InProcessHost() {
            @Override
            protected boolean isBusy(Throwable failure) {
                return failure instanceof RejectedException
                        && failure.toString().contains("still taken");
            }

            @Override
            public void failed(Throwable failure) {
                if (failure instanceof IllegalArgumentException) {
                    outcome.complete("refused");
                } else if (failure instanceof IllegalStateException
                        && failure.toString().contains("itself")) {
                    outcome.complete("deadlock");
                }
                super.failed(failure);
            }

            @Override
            public void shutDown() {
                client.close();
            }
        };
        host.call(() -> {
            try {
                job(client, start).run(attempt -> {
                    if (start.has("nested")) {
                        lockAgain(client, start);
                    }
                    host.work();
                });
            } catch (InterruptedException unexpected) {
                throw new IllegalStateException(unexpected);
            }
        });
        return host;
    }

    private static void lockAgain(LockClient client, Start start) throws InterruptedException {
        if ("".equals(start.options().get("nested"))) {
            client.lock(NAME).acquire().close();
        } else {
            client.lock(NAME)
                    .acquire(start.time("nested").orElseThrow())
                    .orElseThrow(() -> new RejectedException("still taken"))
                    .close();
        }
    }

    private static Once job(LockClient client, Start start) {
        Once job = start.has("daily")
                ? client.oncePer(NAME, CalendarPeriod.DAY).withClock(Clock.system(start.zone()))
                : client.once(NAME, start.options().getOrDefault("key", "k"));
        if (start.has("nightly")) {
            UnaryOperator<LocalDateTime> following =
                    time -> time.minusHours(3).toLocalDate().plusDays(1).atTime(3, 0);
            CronTimetable times = new CronTimetable(
                    List.of(new CronTimetable.CronLine(
                            "0 3 * * *", following, start.zone().getRules()::getOffset)),
                    start.zone().getId());
            job = Once.recurring(client, NAME, clock -> times.at(clock.instant()));
        }
        if (start.has("timeout")) {
            // Only the next scheduled time limits the wait of a call.
            Instant now = Instant.now();
            Instant next = now.plus(start.time("timeout").orElseThrow());
            Occurrence due = Occurrence.at(now, now.plusSeconds(3_600));
            job = Once.recurring(
                            client,
                            NAME,
                            clock -> new Occurrence(due.key(), "", "", now, next, due.due(), due.retention()))
                    .failingFast();
        }
        job = start.time("keep").map(job::keptFor).orElse(job);
        return job.withAttempts(Integer.parseInt(start.options().getOrDefault("attempts", "" + Once.DEFAULT_ATTEMPTS)));
    }
}

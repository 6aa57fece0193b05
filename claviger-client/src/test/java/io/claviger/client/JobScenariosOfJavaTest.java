package io.claviger.client;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.fixtures.server.JobScenarios;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.Occurrence;
import io.claviger.once.Once;
import java.time.Clock;
import java.time.Instant;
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
        Once job = job(client, start);
        InProcessHost host = new InProcessHost() {
            @Override
            protected boolean isBusy(Throwable failure) {
                return failure instanceof RejectedException
                        && failure.toString().contains("still taken");
            }

            @Override
            public void shutDown() {
                client.close();
            }
        };
        host.call(() -> {
            try {
                job.run(attempt -> host.work());
            } catch (InterruptedException unexpected) {
                throw new IllegalStateException(unexpected);
            }
        });
        return host;
    }

    private static Once job(LockClient client, Start start) {
        Once job = start.has("daily")
                ? client.oncePer(NAME, CalendarPeriod.DAY).withClock(Clock.system(start.zone()))
                : client.once(NAME, "k");
        if (start.has("timeout")) {
            // Only the next scheduled time limits the wait of a call.
            Instant now = Instant.now();
            Instant next = now.plus(start.time("timeout").orElseThrow());
            Occurrence due = Occurrence.at(now, now.plusSeconds(3_600));
            job = Once.recurring(
                    client, NAME, clock -> new Occurrence(due.key(), "", "", now, next, due.due(), due.retention()));
        }
        job = start.time("keep").map(job::keptFor).orElse(job);
        job = job.withAttempts(Integer.parseInt(start.options().getOrDefault("attempts", "" + Once.DEFAULT_ATTEMPTS)));
        return start.has("outlasting") ? job.outlastingOutages() : job;
    }
}

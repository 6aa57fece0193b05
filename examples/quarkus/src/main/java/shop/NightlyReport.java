package shop;

import io.claviger.LockClient;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.scheduler.Scheduled;
import io.quarkus.scheduler.ScheduledExecution;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;
import java.sql.SQLException;
import java.time.Instant;

/** A job that all instances start, and that succeeds once. */
@Singleton
class NightlyReport {
    private final LockClient client;
    private final Accounts accounts;
    private boolean stopped;

    NightlyReport(LockClient client, Accounts accounts) {
        this.client = client;
        this.accounts = accounts;
    }

    @Scheduled(cron = "${report.cron}")
    synchronized void run(ScheduledExecution start) throws InterruptedException, SQLException {
        if (!stopped) {
            Instant next = start.getTrigger().getNextFireTime();
            client.onceAt("report", start.getScheduledFireTime(), next)
                    .run(attempt -> accounts.report(attempt.key()));
        }
    }

    synchronized void awaitEnd(@Observes @Priority(1) ShutdownEvent event) {
        stopped = true;
    }
}

package shop;

import io.claviger.LockClient;
import io.claviger.once.CalendarPeriod;
import io.micronaut.scheduling.annotation.Scheduled;
import jakarta.inject.Singleton;
import java.sql.SQLException;
import java.time.Clock;

/** A job that all instances start, and that succeeds once. */
@Singleton
class NightlyReport {
    private final LockClient client;
    private final Accounts accounts;

    NightlyReport(LockClient client, Accounts accounts) {
        this.client = client;
        this.accounts = accounts;
    }

    @Scheduled(cron = "${report.cron}", zoneId = "UTC")
    void run() throws InterruptedException, SQLException {
        client.oncePer("daily-report", CalendarPeriod.DAY)
                .withClock(Clock.systemUTC())
                .run(attempt -> accounts.report(attempt.key()));
    }
}

package io.claviger.lab.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.once.JobControls;
import io.claviger.once.JobRuns;
import io.claviger.once.Occurrence;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Shows a night of jobs to the person on call. */
class ConsoleTimelineE2eTest extends BrowserTest {
    /** The newest run is not overdue, however long the test takes. */
    private final Instant newest = Instant.now().truncatedTo(ChronoUnit.HOURS).plus(Duration.ofHours(1));

    private Occurrence hour(int ago) {
        return Occurrence.at(newest.minus(Duration.ofHours(ago)), newest.minus(Duration.ofHours(ago - 1L)));
    }

    private static String times(Occurrence own) {
        return "&schedule=0+*+*+*+*&zone=UTC&scheduled_ms=" + own.start().toEpochMilli() + "&next_ms="
                + own.next().toEpochMilli() + "&due_ms=" + own.due().toEpochMilli();
    }

    /** Writes an hourly run for each letter, the newest last: succeeded, failed or none. */
    private void history(LockClient client, String name, String host, String hours) {
        PutOptions kept = PutOptions.timeToLive(Duration.ofDays(1));
        int success = hours.length() - 1;
        for (int ago = success; ago >= 0; ago--) {
            char kind = hours.charAt(hours.length() - 1 - ago);
            Occurrence own = hour(ago);
            if (kind != '-') {
                String run = "format=1&token=1&attempts=1&duration_ms=60000&state="
                        + (kind == 's' ? "succeeded" : "failed") + "&host=" + host + "&started_ms="
                        + own.start().toEpochMilli() + times(own);
                client.keyValues().put(JobAndPoolNames.onceRecord(name, own.key()), Value.text(run), kept);
            }
            if (kind == 's' && success > ago + 1) {
                Occurrence before = hour(success);
                String gap = "format=1&key=" + before.key() + times(before) + "&until_ms="
                        + own.start().toEpochMilli();
                client.keyValues()
                        .put(JobAndPoolNames.onceGaps(name) + before.next().toEpochMilli(), Value.text(gap), kept);
            }
            success = kind == 's' ? ago : success;
        }
    }

    private LockClient night() {
        LockClient client = client("cron", "web1");
        history(client, "export", "web1", "sfs" + "s".repeat(30) + "s---sfsss");
        history(client, "reports/<b>daily", "<i>web2", "s".repeat(12));
        return client;
    }

    @Test
    void O55_theNightIsOnOnePage_withFiltersByNameHostAndState() {
        night();
        visit("jobs");
        page.getByText("Timeline").click();
        Locator lanes = page.locator(".lane");
        assertThat(lanes).hasCount(2);
        assertThat(lanes.first().locator(".missed")).hasCount(3);
        assertThat(lanes.first().locator(".failed")).hasCount(1);
        assertThat(page.locator("main b, main .hosts i")).hasCount(0);
        shoot("timeline");
        page.setViewportSize(390, 844);
        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(390);
        shoot("timeline-narrow");

        page.locator(".hosts").getByText("<i>web2").click();
        assertThat(page.locator(".timeline .name")).hasText(new String[] {"reports/<b>daily"});
        visit("timeline?show=missed");
        assertThat(page.getByLabel("3 missed", new Page.GetByLabelOptions().setExact(true)))
                .isVisible();
        visit("timeline?q=DAILY");
        assertThat(page.locator(".timeline .name")).hasText(new String[] {"reports/<b>daily"});
        visit("jobs?q=web2");
        assertThat(page.locator("tbody a")).hasText(new String[] {"reports/<b>daily"});
    }

    @Test
    void aLockLeadsToItsJob_andSimilarNamesShowWhereTheyDiffer() throws Exception {
        LockClient client = night();
        client.lock("export").acquire();
        for (String tenant : List.of("alpha", "gamma")) {
            client.lock("tenants/regions/eu-central-1/customers/" + tenant + "/invoices/monthly/recount")
                    .acquire();
        }
        visit("locks?q=tenants");
        assertThat(page.locator("tbody .cut > :nth-child(2)")).containsText(new String[] {"alpha", "gamma"});
        visit("locks?q=export");
        page.getByText("Search the jobs").click();
        assertShows(main(), "Last 30 runs");
        visit("lock/export");
        page.getByText("The runs of this job").click();
        assertShows(main(), "This job is ok");
    }

    @Test
    void aRevokedHolderThatNeverStopsCanBeFreedAtOnce() throws Exception {
        LockClient client = client("cron", "web1");
        Lease lease = client.lock("export").acquire();
        server.admin().revoke("export");
        visit("lock/export");
        assertShows(main(), "stopping");
        Locator button = page.getByText("Force release…");
        button.click();
        page.keyboard().press("Escape");
        assertThat(button).isFocused();
        button.click();
        page.getByText("Free it at once").click();
        assertShows(main(), "This lock is free");
        assertThat(lease.isValid()).isFalse();
    }

    @Test
    void O15_aJobsPageReachesEachRun_andShowsItsPause() {
        LockClient client = night();
        new JobControls(client)
                .pause(
                        "export",
                        JobRuns.of(client).check("export", Instant.now()),
                        "",
                        Duration.ofHours(2),
                        "ada: <b>new disk");
        visit("job/export");
        assertShows(main(), "by ada: <b>new disk");
        assertShows(page.locator("aside"), "claviger once resume");
        assertThat(page.locator("tbody tr")).hasCount(30);
        assertThat(page.locator("tbody").getByText("missed")).hasCount(3);
        shoot("job-paused");
        page.getByText("Older runs").click();
        assertThat(page.locator("tbody tr")).hasCount(12);
        assertShows(page.locator("tbody tr").nth(10), "failed");
        assertThat(page.getByText("Older runs")).hasCount(0);
    }
}

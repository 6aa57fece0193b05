package io.claviger.lab.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.FailedAttempt;
import io.claviger.once.FailedAttemptStore;
import io.claviger.once.Once;
import io.claviger.server.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests that the page claims nothing that is not so: after a sign-out, while hidden, and when a request fails. */
class ConsoleTruthE2eTest extends BrowserTest {
    @Test
    void aTabThatHasLeftThePageIsSignedOutToo() throws Exception {
        server.close();
        server = TestServer.builder()
                .http()
                .security(Security.builder().password("right").build())
                .start();
        client("right", "flyway", "db-1").lock("db/migrate").acquire();
        visit("locks");
        page.getByLabel("Password").fill("right");
        page.keyboard().press("Enter");
        assertShows(main(), "db/migrate");
        Page second = newTab(page.context());
        second.navigate(url("locks"));
        assertShows(second.locator("main"), "db/migrate");
        second.navigate("http://" + NAMED_HOST + ":" + server.http().getPort() + "/health/serving");

        press("Sign out");
        second.goBack();
        assertShows(second.locator("main"), "Sign in to");
        page.reload();
        assertShows(main(), "Sign in to");
        assertThat((String) second.evaluate("JSON.stringify(sessionStorage)")).doesNotContain("right");
    }

    @Test
    void aTabThatWasHiddenShowsTheTimeOfItsData() throws Exception {
        client("flyway", "db-1").lock("db/migrate").acquire();
        try (HideableTab tab = new HideableTab(url("lock/db%2Fmigrate"))) {
            tab.await("document.querySelector('main')?.innerText.includes('has held this lock')");
            tab.hide();
            // On the clock of the page, an hour passes while it is hidden.
            tab.evaluate("{ const real = Date.now; Date.now = () => real() + 3_600_000; }");
            Instant hidden = Instant.now();
            server.stop();
            tab.show();
            tab.await("document.querySelector('.banner')?.innerText.includes('The data below is from then')");
            assertThat(tab.evaluate("document.querySelector('main').innerText")).doesNotContain("1h");
            long shown = Long.parseLong(tab.evaluate("import('./state.js').then(state => state.now())"));
            assertThat(Instant.ofEpochMilli(shown)).isBetween(hidden.minusSeconds(60), hidden);
        }
    }

    @Test
    void O40_aHostThatKeepsFailingShowsInTheListAndTheOverview() throws Exception {
        LockClient client = client("cron", "web1");
        Once once = client.oncePer("db/Nightly-backup", CalendarPeriod.DAY);
        once.run(attempt -> {});
        for (int number = 1; number <= 2; number++) {
            FailedAttempt failed = new FailedAttempt(
                    once.key(),
                    number,
                    "web2",
                    Instant.now(),
                    OptionalInt.of(1),
                    "disk full",
                    FailedAttempt.Output.NONE,
                    true,
                    0);
            new FailedAttemptStore(client.keyValues())
                    .add("db/Nightly-backup", failed, Duration.ofDays(1))
                    .join();
        }
        visit("");
        assertShows(main(), "1 job has a warning");
        assertShows(page.locator(".cause"), "web2");
        shoot("jobs-warning");
        visit("jobs?q=nightly-backup+");
        assertShows(main(), "ok, with a warning");
        assertShows(page.locator(".cause"), "disk full");
    }

    @Test
    void aFailedRequestForTheJobsIsShown() throws Exception {
        Once once = client("cron", "web1").oncePer("backup", CalendarPeriod.DAY);
        try (Lease lease = once.lock().acquire()) {
            ((Attempt) once.begin(lease).join()).exited(3).join();
        }
        visit("");
        assertShows(main(), "1 job has failed");
        assertThat(page.locator(".cause")).hasText(Pattern.compile("^On .+: failed \\(3\\)"));
        page.route(
                Pattern.compile("troubled=true|job-attempts"),
                route -> route.fulfill(new Route.FulfillOptions().setStatus(503).setBody("{\"error\": \"too slow\"}")));
        assertShows(main(), "The jobs could not be read: too slow");
        assertThat(main()).not().containsText("1 job has failed");
        visit("job/backup");
        assertShows(main(), "The failed attempts could not be read: too slow");
    }

    @Test
    void aReleasedLockIsMarkedUnderThePointer_andOddAddressesAndKeysAreClear() throws Exception {
        LockClient client = client("flyway", "db-1");
        Lease first = client.lock("a").acquire();
        client.lock("b").acquire();
        client.keyValues().put("k  ", Value.text("v"));
        visit("locks");
        Locator row = page.locator("tbody tr").first();
        assertShows(row, "flyway");
        row.hover();
        // The pointer never rests.
        page.evaluate("setInterval(() => dispatchEvent(new Event('pointermove')), 100)");
        first.release();
        assertShows(row, "released");

        visit("locks?page=9");
        assertShows(main(), "This page is past the end");
        visit("records");
        assertShows(main(), "k\u2423\u2423");
        visit("constructor");
        assertShows(main(), "No client waits for a lock");
        assertThat(page.getByRole(AriaRole.ALERT)).hasCount(0);
        page.setViewportSize(320, 600);
        assertThat(number("document.querySelector('nav a:last-child').getBoundingClientRect().right"))
                .isLessThanOrEqualTo(320);
        shoot("small-phone");
    }
}

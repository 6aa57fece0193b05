package io.claviger.lab.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.RequestOptions;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.client.DetachedLockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.Once;
import io.claviger.spi.AcquireRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses the console as an operator does. */
class ConsoleE2eTest extends BrowserTest {
    @Test
    void aContendedLockAppearsAndItsQueueShrinks() throws Exception {
        visit("");
        assertShows(main(), "No lock is held");
        shoot("empty");
        Lease held = client("flyway", "db-1").lock("db/migrate").acquire();
        CompletableFuture<Lease> next =
                client("rails", "web-1").lock("db/migrate").acquireAsync();
        CompletableFuture<Lease> last =
                client("psql", "bastion").lock("db/migrate").acquireAsync();
        assertShows(main(), "2 clients wait for 1 lock");
        assertShows(main(), "held by flyway on db-1");
        held.close();
        next.join();
        assertShows(main(), "1 client waits for 1 lock");
        next.join().close();
        last.join();
        assertShows(main(), "No client waits for a lock");
    }

    @Test
    void aForcedReleaseAsksFirstAndPassesTheLockOn() throws Exception {
        Lease held = client("claviger run flyway", "db-1").lock("db/migrate").acquire();
        held.onLost(reason -> held.close());
        CompletableFuture<Lease> next =
                client("rails", "web-1").lock("db/migrate").acquireAsync();
        visit("lock/db%2Fmigrate");
        assertShows(main(), "flyway on db-1 has held this lock for");
        press("Force release…");
        Locator dialog = page.getByRole(AriaRole.DIALOG);
        assertShows(dialog, "Stop flyway on db-1?");
        assertShows(dialog, "rails on web-1 gets the lock");
        assertThat(page.getByText("Cancel")).isFocused();
        shoot("release");
        press("Stop flyway");
        assertShows(main(), "rails on web-1 has held this lock");
        assertShows(main(), "by the console at 127.0.0.1");
        assertThat(next.join().token().value()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLockOfADeadPipelineIsFreedAtOnce_butOnlyOnRequest(boolean revokesFirst) {
        String label = "https://gitlab.example.com/platform/payments/services/checkout-shop/-/pipelines/4711";
        try (DetachedLockClient pipeline = DetachedLockClient.connect(
                RemoteConfig.parse(server.url()).toBuilder().label(label).build())) {
            LockOptions lease = LockOptions.lease(Duration.ofMinutes(32));
            pipeline.acquire(
                    OwnerKey.of(UUID.randomUUID()),
                    new AcquireRequest("deploy", 1, 1, lease, Optional.empty()),
                    Duration.ZERO);
        }
        CompletableFuture<Lease> next = client("rails", "web-1").lock("deploy").acquireAsync();
        visit("locks");
        assertThat(main().locator(".lease")).hasText(Pattern.compile("\\d+m.\\d\\ds"));
        assertShowsItsEnd("td.w1 .tail");
        shoot("pipeline-locks");
        visit("");
        assertShowsItsEnd("tr.root .tail");
        shoot("pipeline-overview");
        visit("lock/deploy");
        press("Force release…");
        Locator dialog = page.getByRole(AriaRole.DIALOG);
        assertShows(dialog, "No process is notified or stopped");
        assertShows(dialog, "rails on web-1 gets the lock after claviger release");
        if (revokesFirst) {
            press("Revoke");
            assertShows(main(), "which has no process to notify");
            assertThat(next).isNotDone();
            shoot("pipeline-revoked");
            press("Force release…");
        } else {
            page.getByRole(AriaRole.CHECKBOX).check();
            shoot("pipeline-release");
        }
        assertShows(dialog, "--now");
        press("Free it at once");
        assertShows(main(), "rails on web-1 has held this lock");
    }

    /** Asserts that a text is cut, but not at its end. The script finds it itself, because each update may replace it. */
    private void assertShowsItsEnd(String selector) {
        assertThat(main().locator(selector)).isVisible();
        String script = """
                selector => {
                  const box = document.querySelector(selector);
                  const outer = box.getBoundingClientRect(), text = box.firstChild.getBoundingClientRect();
                  return text.left < outer.left && text.right <= box.closest('td').getBoundingClientRect().right;
                }""";
        assertThat(page.evaluate(script, selector)).isEqualTo(true);
    }

    @Test
    void aLimitShowsItsHolders_andBothLimitsOfARollout() throws Exception {
        LockClient old = client("worker", "web-1");
        for (int i = 0; i < 3; i++) {
            old.limit("api", 10).acquire();
        }
        visit("locks");
        assertShows(main(), "3 of 10 holders");
        LockClient next = client("worker", "web-2");
        for (int i = 0; i < 14; i++) {
            next.limit("api", 20).acquire();
        }
        CompletableFuture<Lease> waiter = next.limit("api", 20).acquireAsync();
        assertShows(main(), "17 of 20 holders, limits 10 and 20");
        shoot("limit-locks");
        visit("");
        assertShows(main(), "held by 17 of 20 clients, limits 10 and 20");
        visit("lock/api");
        assertShows(main(), "Holders: 17 of 20, limits 10 and 20");
        assertShows(main(), "limit 10: worker on web-1");
        assertThat(main()).not().containsText("permit");
        shoot("limit-lock");
        assertThat(waiter).isNotDone();
    }

    @Test
    void aRevokedHolderIsMarkedInEveryList() throws Exception {
        client("flyway", "db-1").lock("db/migrate").acquire();
        CompletableFuture<Lease> next =
                client("rails", "web-1").lock("db/migrate").acquireAsync();
        visit("lock/db%2Fmigrate");
        press("Force release…");
        press("Stop flyway");
        assertShows(main(), "This lock was revoked");
        visit("");
        assertShows(main().locator("tr.root"), "revoked");
        assertShows(main(), "1 lock is held. 2 sessions are open.");
        shoot("revoked-overview");
        visit("locks");
        assertShows(main(), "revoked flyway on db-1");
        shoot("revoked-locks");
        assertThat(next).isNotDone();
    }

    @Test
    void quietChartsShowTheirNewestTimes_andLabelsKeepTheirDistance() {
        String overview = """
                {"time_millis": 2000, "locks": 1, "holders": 1, "waiters": 0, "sessions": 1, "contended_locks": 0, "contended": [],
                 "rates": [{"time_millis": 1000, "grants": 1, "hand_offs": 0, "hold_p99": 7200000, "hold_p50": 60000},
                           {"time_millis": 2000, "grants": 0, "hand_offs": 0}]}""";
        page.route("**/api/v1/overview*", route -> route.fulfill(new Route.FulfillOptions().setBody(overview)));
        visit("");
        Locator holds = page.locator(".stat").last();
        assertShows(holds, "Time a lock is held at 00:00:01");
        assertShows(holds, "2h\u00a000m");
        Locator top = holds.locator(".mark").last();
        assertShows(top, "10,000");
        assertThat(requireNonNull(top.locator("span").boundingBox()).x)
                .isGreaterThan(requireNonNull(top.boundingBox()).x + requireNonNull(top.boundingBox()).width + 4);
        shoot("quiet");
    }

    @Test
    void aForcedReleaseIsNoUseIfTheHolderHasFinished() throws Exception {
        Lease held = client("flyway", "db-1").lock("db/migrate").acquire();
        visit("lock/db%2Fmigrate");
        press("Force release…");
        held.close();
        press("Stop flyway");
        assertShows(page.getByRole(AriaRole.DIALOG), "flyway does not hold the lock any more. Nothing has changed.");
        page.keyboard().press("Escape");
        assertShows(main(), "This lock is free");
    }

    @Test
    void theTreeShowsWhoWaitsInTheEnd() throws Exception {
        LockClient sidekiq = client("sidekiq", "worker-7");
        LockClient export = client("export.py", "batch-1");
        LockClient ledger = client("ledger-close", "batch-3");
        client("flyway", "db-1").lock("db/migrate").acquire();
        sidekiq.lock("orders/outbox").acquire();
        export.lock("billing/export").acquire();
        ledger.lock("billing/ledger").acquire();
        List<CompletableFuture<Lease>> waits = List.of(
                sidekiq.lock("db/migrate").acquireAsync(),
                client("relay", "relay-1").lock("orders/outbox").acquireAsync(),
                export.lock("billing/ledger").acquireAsync(),
                ledger.lock("billing/export").acquireAsync());
        visit("");
        Locator outer = page.locator("tbody").filter(new Locator.FilterOptions().setHasText("db/migrate"));
        assertShows(outer, "orders/outbox");
        assertShows(outer, "relay on relay-1");
        assertShows(main(), "They wait for each other");
        assertThat(page.locator("tbody")).hasCount(2);
        assertThat(waits).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void limitsAreInACircleOnlyIfNoHolderCanGoOn() throws Exception {
        LockClient shop = client("shop", "web-1");
        LockClient export = client("export", "batch-1");
        Lease working = client("report", "batch-2").limit("api", 2).acquire();
        shop.limit("api", 2).acquire();
        export.limit("db", 1).acquire();
        List<CompletableFuture<Lease>> waits = List.of(
                shop.limit("db", 1).acquireAsync(), export.limit("api", 2).acquireAsync());

        visit("");
        assertShows(page.locator(".keep"), "holds");
        assertThat(main()).not().containsText("They wait for each other");
        working.close();
        assertThat(waits.get(1).join().isValid()).isTrue();
    }

    @Test
    void theSessionsOfHttpRequestsAreCountedByClient() {
        server.close();
        server = TestServer.builder().http().manualClock().start();
        for (int i = 0; i < 5; i++) {
            RequestOptions write = RequestOptions.create()
                    .setHeader("Idempotency-Key", UUID.randomUUID().toString())
                    .setData("value");
            assertThat(page.request().put(server.httpUri() + "/api/v1/record?key=mode", write))
                    .isOK();
        }
        for (int i = 0; i < 24; i++) {
            Map<String, Object> request = Map.of(
                    "name", "api", "limit", 30, "ttl_seconds", 600, "label", "ada@web-" + i % 3 + " pid 7 worker.py");
            assertThat(page.request()
                            .put(
                                    server.httpUri() + "/api/v1/requests/" + UUID.randomUUID(),
                                    RequestOptions.create().setData(request)))
                    .isOK();
        }

        visit("");
        assertShows(main(), "29 sessions are open. Python, Node and other HTTP clients have a session for each lock");
        shoot("http-overview");
        visit("sessions");
        assertShows(main(), "24 sessions belong to 3 clients, judging by the labels. 5 sessions only remember a write");
        assertShows(page.locator("tbody tr").first(), "with its locks");
        shoot("http-sessions");
    }

    @Test
    void O6_theLastRunsOfEachJobAreShown_asText() throws Exception {
        visit("jobs");
        assertShows(main(), "No run-once job has run");
        LockClient client = client("backup.sh", "db-1");
        client.once("<b>nightly</b>", "<img src=x onerror=alert(1)>").run(attempt -> {});
        Once migrate = client.once("migrate", "v42");
        try (Lease first = migrate.lock().acquire()) {
            ((Attempt) migrate.begin(first).join()).exited(3).join();
        }
        assertShows(main(), "<b>nightly</b>");
        visit("job/migrate");
        Locator run = main();
        assertShows(run, "failed (3)");
        try (Lease second = migrate.lock().acquire()) {
            migrate.begin(second).join();
            assertShows(run, "running");
            assertShows(run, "attempt 2");
            shoot("jobs-running");
        }
        assertShows(run, "abandoned");
        visit("job/%3Cb%3Enightly%3C%2Fb%3E");
        assertShows(page.locator("tbody").first(), "<img src=x onerror=alert(1)>");
        assertShows(page.locator("tbody").first(), "succeeded");
        assertThat(page.locator("img, b, script:not([src])")).hasCount(0);
    }

    @Test
    void hostileNamesAreOnlyTextInEveryView() throws Exception {
        String program = "<img src=x onerror=alert(1)>";
        LockClient client = client(program, "host");
        List<String> names = List.of(
                "<script>alert(\"held\")</script>", "invoice/\u202Efdp.exe", "\uD83C\uDF89\uD83D\uDD10".repeat(30));
        for (String name : names) {
            client.lock(name).acquire();
            var unused = client("<b>waits</b>", "</td>").lock(name).acquireAsync();
            client.keyValues().put(name, Value.text("x"));
        }
        for (String view : List.of("", "locks", "sessions", "records", "events", "server")) {
            visit(view);
            assertThat(page.locator("main h1").first()).isVisible();
            assertThat(page.locator("img, b, script:not([src])")).hasCount(0);
        }
        visit("locks");
        assertShows(main(), names.get(0));
        assertShows(main(), "invoice/U+202Efdp.exe");
        page.getByText("invoice/").click();
        assertThat(page.locator("h1")).hasText("invoice/U+202Efdp.exe");
        press("Force release…");
        assertShows(page.getByRole(AriaRole.DIALOG), "Stop " + program + " on host?");
        assertThat(page.locator("img, b, script:not([src])")).hasCount(0);
        shoot("hostile");
    }

    @Test
    void theKeyboardIsEnough() throws Exception {
        client("flyway", "db-1").lock("db/migrate").acquire();
        client("rails", "web-1").lock("web/deploy").acquire();
        visit("");
        assertThat(page.locator("main h1")).isVisible();
        page.keyboard().press("/");
        page.keyboard().type("web");
        assertShows(main(), "1–1 of 1");
        page.keyboard().press("Escape");
        page.keyboard().press("j");
        page.keyboard().press("Enter");
        assertShows(main(), "rails on web-1 has held this lock");
        page.keyboard().press("Escape");
        assertShows(main(), "1–1 of 1");
    }

    @Test
    void backLeadsToTheSameSearch() throws Exception {
        LockClient client = client("checkout", "shop-1");
        client.lock("orders/1").acquire();
        client.lock("stock/1").acquire();
        visit("locks");
        page.getByRole(AriaRole.SEARCHBOX).fill("orders");
        assertShows(main(), "1–1 of 1");
        page.getByText("orders/1").click();
        assertShows(main(), "checkout on shop-1 has held this lock");
        page.goBack();
        assertThat(page.getByRole(AriaRole.SEARCHBOX)).hasValue("orders");
        assertShows(main(), "1–1 of 1");
        page.goForward();
        assertShows(main(), "checkout on shop-1 has held this lock");
    }
}

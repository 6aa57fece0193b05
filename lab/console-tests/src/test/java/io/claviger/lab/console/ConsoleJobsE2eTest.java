package io.claviger.lab.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.BoundingBox;
import com.microsoft.playwright.options.ColorScheme;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.Main;
import io.claviger.engine.Command;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.FailedAttempt;
import io.claviger.once.FailedAttempt.Output;
import io.claviger.once.FailedAttemptStore;
import io.claviger.once.JobRuns;
import io.claviger.once.Occurrence;
import io.claviger.once.Once;
import io.claviger.server.sequencer.InMemorySequencer;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows jobs with a month of runs. */
class ConsoleJobsE2eTest extends BrowserTest {
    private final Instant today = Instant.now().minus(Duration.ofHours(14)).truncatedTo(ChronoUnit.HOURS);

    private Instant day(int ago) {
        return today.minus(Duration.ofDays(ago));
    }

    /** Writes a run for each letter, until today: succeeded, retried, failed, or none. */
    private void history(LockClient client, String name, int seconds, String days) {
        for (int ago = 0; ago < days.length(); ago++) {
            char kind = days.charAt(days.length() - 1 - ago);
            Occurrence day = Occurrence.at(day(ago), day(ago - 1));
            String run = "format=1&token=1&zone=UTC&host=web" + (1 + ago % 3)
                    + (kind == 'f'
                            ? "&state=failed&status=1&attempts=3"
                            : "&state=succeeded&attempts=" + (kind == 'r' ? 2 : 1))
                    + "&duration_ms=" + seconds * (600 + (ago * ago * 37 + seconds) % 500)
                    + "&schedule=0+" + today.atOffset(ZoneOffset.UTC).getHour() + "+*+*+*"
                    + "&started_ms=" + day.start().toEpochMilli() + "&scheduled_ms="
                    + day.start().toEpochMilli()
                    + "&next_ms=" + day.next().toEpochMilli() + "&due_ms="
                    + day.due().toEpochMilli();
            if (kind != '-') {
                client.keyValues()
                        .put(
                                JobAndPoolNames.onceRecord(name, day.key()),
                                Value.text(run),
                                PutOptions.timeToLive(day.retention()));
            }
        }
    }

    @Test
    void O15_troubledJobsComeFirst_withABarForEachRun() throws Exception {
        LockClient client = client("cron", "web1");
        history(client, "backup", 720, "ssssssssssssssrsssssssssssssssssss-");
        history(client, "invoice", 4, "ssssssssssssssssssssssrssrsrff");
        history(client, "archive", 95, "ssssssssss--ssssssfsssssssssss");
        history(client, "reports/daily", 31, "sssssssssss-");
        history(client, "tenants/3f2b8c1e-77aa-4b0e-9a51-0c6d3e1f9b42/regions/eu-central-1/recount", 2, "s".repeat(30));
        client.once("migrate", "v42").run(attempt -> {});
        Once report = client.onceAt("reports/daily", day(0), day(-1));
        report.begin(report.lock().acquire()).join();

        visit("");
        assertShows(main(), "1 job is overdue, and 1 job has failed");
        shootAll("jobs-overview");

        visit("jobs");
        assertFilters("All6", "Overdue1", "Failed1", "Running1", "OK3");
        Locator rows = page.locator("tbody tr");
        assertShows(rows.nth(0), "overdue for 1");
        assertShows(rows.nth(1), "failed, 3 attempts");
        assertThat(rows.nth(0).locator(".gauge .bar")).hasCount(30);
        assertShows(rows.nth(2), "On web1: failed (1)");
        assertThat(rows.nth(3).locator(".gauge .bars")).hasAttribute("aria-label", "27 succeeded, 1 failed");
        Locator bars = rows.nth(3).locator(".gauge .bar");
        assertThat(requireNonNull(bars.nth(3).boundingBox()).height)
                .isGreaterThan(requireNonNull(bars.nth(0).boundingBox()).height);
        assertShows(rows.nth(0), "0 " + today.atOffset(ZoneOffset.UTC).getHour() + " * * *");
        assertThat(rows.nth(0).locator("td").nth(5)).hasText(Pattern.compile("3[789]\\sh\\sago"));
        assertThat(rows.nth(1).locator("td").nth(5)).hasText("2 days ago");
        Locator due = rows.nth(1).locator("td").nth(6);
        assertThat(due).hasText(Pattern.compile("next in\\s[89]\\sh"));
        assertThat(due.locator("time"))
                .hasAttribute("title", day(-1).toString().replace("T", " ").replace("Z", " UTC"));
        shootAll("jobs-states");
        visit("job/invoice");
        assertShows(main(), "Attempt 3 failed on web1, with status 1; no retry is planned.");
        assertShows(page.locator("aside .cmd").first(), "--again --once-per '0 ");
        shootAll("jobs-failed");
        visit("jobs");
        assertShows(rows.nth(0), "backup");

        rows.nth(0).locator("td").nth(1).click();
        assertShows(main(), "This job is overdue");
        assertThat(rows).hasCount(30);
        assertShows(rows.first(), "missed");
        shootAll("jobs-one");
        client.onceAt("backup", day(0), day(-1)).run(attempt -> {});
        assertShows(main(), "This job is ok");
        page.keyboard().press("Escape");
        assertFilters("All6", "Failed1", "Running1", "OK4");
    }

    @Test
    void O47_aJobThatIsOkAgainShowsItsMissedRuns() throws Exception {
        LockClient client = client("cron", "web1");
        client.onceAt("logs", day(3), day(2)).run(attempt -> {});
        client.onceAt("logs", day(0), day(-1)).run(attempt -> {});
        visit("jobs");
        assertShows(main(), "ok, with missed runs");
        visit("job/logs");
        assertShows(main(), "Runs were missed or failed from " + day(2).atOffset(ZoneOffset.UTC));
    }

    private void assertFilters(String... labelsWithCounts) {
        assertThat(page.locator(".chip")).hasText(labelsWithCounts);
    }

    @Test
    void O15_jobsAreFilteredByState_andTheOverviewCountsThoseWithKeys() {
        LockClient client = client("cron", "web1");
        history(client, "backup", 720, "ssf");
        history(client, "archive", 95, "sss");
        client.keyValues()
                .put(
                        JobAndPoolNames.onceRecord("invoice", "7"),
                        Value.text("format=1&token=1&host=web1&state=failed&attempts=3&started_ms="
                                + today.toEpochMilli()));

        visit("");
        assertShows(main(), "2 jobs have failed");
        visit("jobs");
        page.locator(".chip").getByText("Failed").click();
        assertThat(page.locator("tbody a")).hasText(new String[] {"backup", "invoice"});
        assertFilters("All3", "Failed2", "OK1");
        shootAll("jobs-filtered");
        visit("jobs?show=muted");
        assertShows(main(), "No job matches");
    }

    @Test
    void O36_aFailedRunShowsItsReason_asText() throws Exception {
        LockClient client = client("cron", "web1");
        String reason = "gzip: No space left on device <img src=x onerror=alert(1)> " + "/backups".repeat(20);
        history(client, "backup", 720, "sss--");
        for (int ago = 1; ago >= 0; ago--) {
            Once once = client.onceAt("backup", day(ago), day(ago - 1));
            try (Lease lease = once.lock().acquire()) {
                ((Attempt) once.begin(lease).join())
                        .exitedWith(1, ago == 0 ? reason : "<b>timeout</b>")
                        .join();
            }
        }

        for (String view : List.of("", "jobs", "job/backup")) {
            page.navigate("about:blank");
            visit(view);
            assertShows(page.locator("tbody").first(), reason);
            assertThat(page.locator("main table img, main table b, .why img")).hasCount(0);
            shootAll("reason-" + view.replace('/', '-'));
            for (int width : List.of(390, 900, 1280)) {
                page.setViewportSize(width, 860);
                assertIsWhollyVisible(page.locator(".cause div").first(), width);
            }
        }
        assertThat(page.locator(".cause")).hasText(new String[] {reason, "<b>timeout</b>"});
        assertThat(page.request().get(server.httpUri() + "/metrics").text())
                .contains("claviger_sessions")
                .doesNotContain("No space");
    }

    private static void assertIsWhollyVisible(Locator text, int width) {
        BoundingBox box = text.boundingBox();
        assertThat(requireNonNull(box).width).isGreaterThan(width / 2.0);
        assertThat(box.x + box.width).isLessThanOrEqualTo(width);
        assertThat(text.evaluate("e => e.scrollWidth <= e.clientWidth && e.scrollHeight <= e.clientHeight"))
                .isEqualTo(true);
    }

    @Test
    void O40_theJobsPageShowsItsFailedAttempts_asText_alsoAfterASuccess() throws Exception {
        LockClient client = client("cron", "web1");
        FailedAttemptStore store = new FailedAttemptStore(client.keyValues());
        Once once = client.oncePer("sync", CalendarPeriod.DAY);
        String reason = "rsync: mkdir \"/srv/<img src=x onerror=alert(1)>\" failed: No such file or directory (2)";
        String output = "sending file\n".repeat(40) + "\t<b>\u202e" + "/long".repeat(40) + "\n" + reason;
        try (Lease lease = once.lock().acquire()) {
            Attempt killed = (Attempt) once.begin(lease).join();
            killed.exited(137).join();
            Output none = Output.missing(FailedAttempt.Gap.NOT_CAPTURED);
            store.add("sync", FailedAttempt.of(killed, Instant.now(), 137, "", none), Duration.ofDays(1))
                    .join();
            visit("jobs");
            assertShows(page.locator(".cause"), "Status 137 means that signal 9 killed it.");
            assertThat(page.locator("tr[data-row] td").nth(6)).hasText(Pattern.compile("^overdue in\\s"));
            shootAll("jobs-killed");
            visit("job/sync");
            assertShows(page.locator("tbody"), "killed (137)");

            Attempt failed = (Attempt) once.begin(lease).join();
            failed.exitedWith(11, reason).join();
            store.add(
                            "sync",
                            FailedAttempt.of(failed, Instant.now(), 11, reason, Output.of(output)),
                            Duration.ofDays(1))
                    .join();
        }
        once.run(attempt -> {});

        assertShows(main(), "This job is ok");
        Locator attempts = page.locator(".attempts details");
        assertThat(attempts).hasCount(2);
        assertShows(attempts.first().locator("summary"), ": status 11");
        assertShows(attempts.first().locator("summary"), reason);
        assertThat(attempts.first().locator("pre")).isVisible();
        assertShows(attempts.first().locator("pre"), "<b>U+202E/long");
        assertThat(page.locator(".attempts img, .attempts b")).hasCount(0);
        attempts.last().locator("summary").click();
        assertShows(attempts.last(), "killed by signal 9 (status 137)");
        assertThat(attempts.last().getByText("not captured")).isVisible();
        shootAll("jobs-attempts");
    }

    @Test
    void O40_aStatusThatNoDeadlySignalExplainsIsNoKill() throws Exception {
        Once once = client("cron", "web1").oncePer("video", CalendarPeriod.DAY);
        try (Lease lease = once.lock().acquire()) {
            ((Attempt) once.begin(lease).join()).exitedWith(183, "Invalid data").join();
        }
        visit("job/video");
        assertShows(page.locator("tbody"), "failed (183)");
        assertThat(main()).not().containsText("signal");
    }

    @Test
    void O15_aJobSaysWhyItHasFailed_andHasItsCommands_quotedForAShell() {
        LockClient client = client("cron", "web1");
        String name = "it's <b>$(date)</b>";
        Occurrence day = Occurrence.at(day(0), day(-1));
        String start = "format=1&key=k&host=<img src=x>&error=<b>not found</b>&status=127&zone=Europe/Berlin"
                + "&schedule=30 8 * * 1-5; 0 10 * * 6,0&started_ms="
                + day.start().toEpochMilli()
                + "&scheduled_ms=" + day.start().toEpochMilli() + "&next_ms="
                + day.next().toEpochMilli()
                + "&due_ms=" + day.due().toEpochMilli();
        client.keyValues()
                .put(JobAndPoolNames.onceStart(name), Value.text(start), PutOptions.timeToLive(day.retention()));

        visit("jobs");
        assertShows(page.locator("tr[data-row]"), "failed to start");
        assertShows(page.locator(".cause"), "<b>not found</b>");
        page.locator("tbody a").click();
        assertShows(main(), "The command could not start on <img src=x>: <b>not found</b> (127).");
        assertThat(page.locator("img, b")).hasCount(0);
        String url = " --url 127.0.0.1:" + server.text().getPort();
        String quoted = " 'it'\\''s <b>$(date)</b>'";
        assertThat(page.locator("aside .cmd code")).hasText(new String[] {
            "TZ=Europe/Berlin claviger run" + url + " --again --once-per '30 8 * * 1-5; 0 10 * * 6,0'" + quoted
                    + " -- COMMAND",
            "claviger once mute" + url + " --for 2d" + quoted,
            "claviger once pause" + url + " --for 2h" + quoted,
            "claviger once forget" + url + " --all" + quoted
        });
        shootAll("jobs-not-started");

        JobRuns.of(client).mute(name, Duration.ofDays(2), Instant.now());
        assertShows(main(), "It is muted");
        assertShows(page.locator("aside .cmd").nth(1), "--for 0");
        visit("jobs");
        assertFilters("All1", "Muted1");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Europe/Berlin | day       |                  |
            Europe/Berlin | day       | 90m              | 90m
            Asia/Kolkata  | hour      | 1500ms           | 1500ms
            Europe/Berlin | month     | 48h              | 2d
            CET-1         | month     |                  |
            UTC           | 0 3 * * * | 5m               |
            UTC           | 0 3 * * * | 2h               | 2h
            UTC           | * * * * * |                  |
            """)
    void O15_theAdvisedRepetitionKeepsTheDueTime(
            String zone, String schedule, @Nullable String tolerance, @Nullable String advised) {
        JobRuns runs = JobRuns.of(client("cron", "web1"));
        String start = "TZ=" + zone + " claviger run --url " + server.url() + " --again --once-per '" + schedule + "'"
                + (tolerance == null ? "" : " --tolerance " + tolerance) + " report -- true";
        shell(start);

        visit("job/report");
        String advice = page.locator("aside .cmd code").first().textContent();
        assertThat(advice).contains(" --again ");
        assertThat(Pattern.compile("--tolerance (\\S+)")
                        .matcher(advice)
                        .results()
                        .map(found -> found.group(1)))
                .containsExactlyElementsOf(Stream.ofNullable(advised).toList());

        // The next period may begin meanwhile. Then the job starts in that one.
        Occurrence before;
        Occurrence after;
        while (true) {
            before = occurrence(runs);
            assertThat(shell(requireNonNull(advice).replace("COMMAND", "echo repeated")))
                    .contains("repeated");
            after = occurrence(runs);
            if (after.key().equals(before.key())) {
                break;
            }
            shell(start);
        }
        assertThat(after).isEqualTo(before);
    }

    @Test
    void O15_theAdvisedRepetitionLeavesAJobUnwatched() throws Exception {
        LockClient client = client("shop", "web1");
        Once once = client.oncePer("cleanup", CalendarPeriod.DAY).unwatched();
        once.run(attempt -> {});

        visit("job/cleanup");
        Locator advice = page.locator("aside .cmd code").first();
        assertShows(advice, "claviger once forget");
        shell(requireNonNull(advice.textContent()));
        AtomicBoolean repeated = new AtomicBoolean();
        once.run(attempt -> repeated.set(true));

        assertThat(repeated).isTrue();
        assertThat(JobRuns.of(client).check(Instant.now())).isEmpty();
    }

    @Test
    void recordsNearTheirLimitShowAWarning_untilSomeAreDeleted() {
        server.close();
        server = TestServer.builder().http().sequencer(InMemorySequencer::new).start();
        server.submit(new Command.LimitMemory(100_000, Long.MAX_VALUE));
        LockClient client = client("shop", "web1");
        history(client, "archive", 95, "sss");
        client.keyValues().put("large", Value.bytes(new byte[85_000]));

        visit("jobs");
        Locator warning = page.locator(".banner");
        assertShows(warning, "% of their limit of 100,000 bytes");
        assertShows(warning, "claviger once forget --prefix P --older-than 90d");
        shootAll("records-nearly-full");
        client.keyValues().delete("large");
        assertThat(warning).hasCount(0);
    }

    private static Occurrence occurrence(JobRuns runs) {
        return runs.check("report", Instant.now()).orElseThrow().occurrence().orElseThrow();
    }

    /** Runs a line in a shell that has the command claviger, and returns its output. */
    private static String shell(String line) {
        List<String> command = new ArrayList<>(
                List.of("bash", "-c", "java=(\"$@\"); claviger() { \"${java[@]}\" \"$@\"; }; " + line, "bash"));
        command.addAll(Program.javaCommand(
                "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), Main.class.getName()));
        Program.Result result = Program.of(command)
                .withoutVariables("CLAVIGER_.*")
                .environment(Map.of("HOME", "/none"))
                .run();
        assertThat(result.status()).as("%s: %s", line, result.err()).isZero();
        return result.out();
    }

    private void shootAll(String name) {
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
        shoot(name + "-dark");
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.LIGHT));
        shoot(name + "-light");
        page.setViewportSize(390, 844);
        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(390);
        shoot(name + "-narrow");
        page.setViewportSize(1280, 860);
    }

    @Test
    void O23_aFailedRunOfAPeriodIsRepeatedByItsKey() {
        JobRuns runs = JobRuns.of(client("cron", "web1"));
        shell("! claviger run --url " + server.url() + " --once-per day --tolerance 1h report -- false");
        visit("job/report");
        String advice = page.locator("aside .cmd code").first().textContent();
        assertThat(advice).contains("--again --once 2");
        shell(requireNonNull(advice).replace("COMMAND", "true"));
        assertThat(runs.last("report", 9)).hasSize(1).allMatch(run -> run.attempts() == 2);
    }
}

package io.claviger.server.admin;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.internal.text.CandidateActorNames;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.metrics.JobGaugeSelector;
import io.claviger.metrics.JobMetric;
import io.claviger.server.access.Caller;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the pages and the metrics of jobs on an engine, with little memory for scans. */
class JobListingsTest {
    private static final long HOUR = Duration.ofHours(1).toMillis();
    private static final long DAY = 24 * HOUR;

    private final long now = System.currentTimeMillis();
    private final LockMachine machine = new LockMachine(1, 1);
    private final RecordScanScheduler scans = new RecordScanScheduler(this::query, 16 << 10);
    private final JobStatusQueries states = new JobStatusQueries(scans, Caller.UNRESTRICTED);
    private final long writer = openSession();
    private int queries;

    private <T> CompletionStage<T> query(Function<LockMachine, T> question) {
        queries++;
        return CompletableFuture.completedFuture(question.apply(machine));
    }

    private Event apply(Command command) {
        return machine.apply(machine.lastIndex() + 1, 0, command).get(0);
    }

    private long openSession() {
        long id = machine.lastIndex() + 1;
        assertThat(apply(new Command.OpenSession(id, SessionKind.CONNECTION, 0, new OwnerKey(0, id), "client")))
                .isInstanceOf(Event.SessionOpened.class);
        return id;
    }

    private void put(String key, String value) {
        Bytes bytes = Bytes.copyOf(value.getBytes(StandardCharsets.UTF_8));
        assertThat(apply(new Command.PutRecord(
                        Origin.unnumbered(writer),
                        key,
                        bytes,
                        Duration.ofDays(1).toNanos(),
                        Command.ANY_VERSION,
                        Optional.empty())))
                .isInstanceOf(Event.RecordPut.class);
    }

    private static String occurrence(long start, long gap) {
        return "&schedule=&zone=&scheduled_ms=" + start + "&next_ms=" + (start + gap) + "&due_ms=" + (start + gap);
    }

    private static String run(String state, long token, long start) {
        return "format=1&attempts=1&host=web1&state=" + state + "&token=" + token + "&started_ms=" + start;
    }

    private void putRun(String name, String state, long start, long gap) {
        put(JobAndPoolNames.onceRecord(name, "" + start), run(state, 1, start) + occurrence(start, gap));
    }

    private void putRun(String name, String state) {
        putRun(name, state, now, DAY);
    }

    private void mute(String name) {
        put(JobAndPoolNames.onceMute(name), "format=1&until_ms=" + (now + DAY));
    }

    /** Lets the first actor hold a lock and the others wait, and returns the token. */
    private long queue(String name, String... actors) {
        for (String actor : actors) {
            long id = openSession();
            OwnerKey key = new OwnerKey(id, id);
            apply(new Command.Acquire(
                    Origin.unnumbered(id),
                    name,
                    key,
                    1,
                    1,
                    0,
                    Command.Waiting.QUEUE,
                    Command.Renewing.BY_SESSION,
                    actor,
                    0));
        }
        assertThat(machine.lock(name, 0).orElseThrow().waiting()).isEqualTo(actors.length - 1);
        return machine.holders(name, 1).get(0).token();
    }

    private JobMetricsCache.JobStats figures() {
        return scans.runWithoutSlot(JobMetricsCache.JobStats::read, Duration.ofHours(1))
                .join();
    }

    private List<String> listed() {
        return figures().jobs().rows().stream()
                .map(JobGaugeSelector.JobGaugeValues::name)
                .toList();
    }

    private List<String> with(JobMetric metric) {
        return figures().jobs().rows().stream()
                .filter(row -> row.value(metric) == 1)
                .map(JobGaugeSelector.JobGaugeValues::name)
                .toList();
    }

    private JobStatusQueries.Listing page(int number) {
        return (JobStatusQueries.Listing)
                states.page("", "", JobFilter.ALL, number).join();
    }

    private JobStatusQueries.Listing one(String name) {
        return (JobStatusQueries.Listing) states.one(name, Long.MAX_VALUE, "").join();
    }

    @ParameterizedTest
    @CsvSource({"alpha/tenant, beta/", "team-a-, team-b-", "z, a", "eu/alpha/, eu/alphabet/"})
    void O14_theTroubledJobsOfOneTeamTakeNoGaugesFromAnother(String crowd, String other) {
        IntStream.range(0, 2_000).forEach(job -> putRun(crowd + job + "/sync", "failed"));
        putRun(other + "backup", "failed");
        putRun(other + "backup-late", "succeeded", now - 2 * DAY, DAY);
        putRun(other + "report", "succeeded");
        assertThat(listed()).hasSize(1_001).contains(other + "backup", other + "backup-late", other + "report");
        assertThat(figures().jobs())
                .returns(1_002, JobGaugeSelector.SelectedJobs::omitted)
                .returns(1_002, JobGaugeSelector.SelectedJobs::omittedTroubled);
    }

    @Test
    void O36_failedRunsHaveTheirReasons_whichCostAPageNoRuns() {
        String reason = "x".repeat(255);
        for (int i = 0; i < 30; i++) {
            put(JobAndPoolNames.onceRecord("job", "" + i), run("failed", 1, now - i) + "&reason=" + reason);
        }

        JobStatusQueries.Job listed = page(1).jobs().get(0);
        assertThat(listed.lastRun().reason()).isEqualTo(reason);
        assertThat(listed.runs()).hasSize(30).allMatch(run -> run.reason() == null);
        assertThat(((JobStatusQueries.Listing)
                                states.one("job", Long.MAX_VALUE, "").join())
                        .jobs()
                        .get(0)
                        .runs())
                .map(JobPageSearch.Run::reason)
                .containsOnly(reason);
        JobPageSearch.Jobs all =
                (JobPageSearch.Jobs) scans.submit(Caller.UNRESTRICTED, new JobPageSearch.Scan("", ""), 1)
                        .join();
        assertThat(all.jobs().get(0).runs()).map(JobPageSearch.Run::reason).containsOnly(reason);
    }

    @Test
    void O15_aFilterPagesThroughOneState_andKeepsTheCounts() {
        for (int i = 100; i < 400; i++) {
            putRun("job" + i, i % 2 == 0 ? "failed" : "succeeded");
        }
        mute("job100");
        put(JobAndPoolNames.onceRecord("keyed", "7"), run("failed", 1, now));

        JobStatusQueries.Listing third =
                (JobStatusQueries.Listing) states.page("", "", JobFilter.OK, 3).join();
        assertThat(third.jobs())
                .map(JobStatusQueries.Job::name)
                .isEqualTo(IntStream.range(0, 50)
                        .mapToObj(i -> "job" + (301 + 2 * i))
                        .toList());
        assertThat(List.of(third.found(), third.failed(), third.failedUnwatched(), third.muted()))
                .containsExactly(150, 150, 0, 1);
        assertThat(((JobStatusQueries.Listing) states.troubled().join()).failed())
                .isEqualTo(150);
        assertThat(((JobStatusQueries.Listing)
                                states.page("job10", "", JobFilter.FAILED, 1).join())
                        .jobs())
                .map(JobStatusQueries.Job::name)
                .containsExactly("job102", "job104", "job106", "job108");
    }

    @Test
    void O14_longNamesTakeMorePlaces() {
        IntStream.range(0, 100).forEach(job -> putRun("alpha/" + "語".repeat(900) + job, "failed"));
        putRun("beta/backup", "failed");
        List<String> listed = listed();
        assertThat(listed).contains("beta/backup").hasSizeGreaterThan(40);
        assertThat(String.join("", listed).getBytes(StandardCharsets.UTF_8))
                .hasSizeLessThanOrEqualTo(JobGaugeSelector.MAX_SLOTS * JobGaugeSelector.SLOT_BYTES);
    }

    @Test
    void O14_aLabelHasNoControlCharacter_andNoOtherJobHasIt() {
        putRun("a\033[2J", "failed");
        putRun("a\\u001b[2J", "failed");
        putRun("c:\\users\n", "failed");
        assertThat(listed()).containsExactly("a\\u001b[2J", "a\\u005cu001b[2J", "c:\\users\n");
    }

    @Test
    void O14_jobsWithTheNamesOfAnotherJobsNotesGiveItNoSecondSeries() {
        put(JobAndPoolNames.onceRecord("a", "!"), run("failed", 1, now) + occurrence(now, DAY));
        putRun("a/.item", "failed");
        putRun("b/.item", "failed");
        putRun("b", "failed");
        for (String name : List.of("a", "b")) {
            put(
                    JobAndPoolNames.onceStartNote(name),
                    "format=1&key=k&host=web1&started_ms=" + now + occurrence(now, DAY));
        }
        assertThat(listed()).containsExactlyInAnyOrder("a", "a/.item", "b", "b/.item");
    }

    @Test
    void O14_aMutedJobIsNeitherOverdueNorFailed_andOneFailureOfAFrequentJobIsMarked() {
        putRun("paused", "succeeded", now - 2 * DAY, DAY);
        mute("paused");
        putRun("broken", "failed");
        mute("broken");
        putRun("nightly", "failed");
        putRun("once", "succeeded", now - HOUR, HOUR);
        putRun("once", "failed", now, HOUR);
        putRun("twice", "failed", now - HOUR, HOUR);
        putRun("twice", "failed", now, HOUR);
        assertThat(with(JobMetric.OVERDUE)).isEmpty();
        assertThat(with(JobMetric.FAILED)).containsExactly("nightly", "once", "twice");
        assertThat(with(JobMetric.FAILED_ONCE)).containsExactly("once");
        assertThat(with(JobMetric.MUTED)).containsExactly("broken", "paused");
        assertThat(page(1)).returns(2, JobStatusQueries.Listing::muted).returns(3, JobStatusQueries.Listing::failed);
        assertThat(one("paused").jobs().get(0).mutedUntilMillis()).isEqualTo(now + DAY);
        assertThat(((JobStatusQueries.Listing) states.troubled().join()).jobs())
                .map(JobStatusQueries.Job::name)
                .containsExactly("nightly", "once", "twice");
    }

    @Test
    void O15_aJobThatCouldNotStartHasItsReason_andNoRun() {
        put(
                JobAndPoolNames.onceStart("report"),
                "format=1&key=k&host=web1&error=not+found&status=127&started_ms=" + now + occurrence(now, DAY));
        JobStatusQueries.Job job = page(1).jobs().get(0);
        assertThat(job.failure()).contains("web1", "not found", "127");
        assertThat(job.runs()).isEmpty();
        assertThat(with(JobMetric.FAILED)).containsExactly("report");
    }

    @ParameterizedTest
    @CsvSource({"running, '', 0, 2", "running, &watched=false, 0, 2", "succeeded, '', 0, 2", "running, '', 2, 0"})
    void O26_theWaitersBehindTheRunOfAPeriodicJobStandBy_unlessItIsOverdue(
            String state, String more, int daysAgo, int standBys) {
        long start = now - daysAgo * DAY;
        long token = queue("backup", "", "", "");
        put(JobAndPoolNames.onceRecord("backup", "k"), run(state, token, start) + occurrence(start, DAY) + more);
        assertThat(figures().standBys()).isEqualTo(standBys);
        assertThat(listed()).hasSize(more.isEmpty() ? 1 : 0);
        mute("backup");
        assertThat(figures().standBys()).isEqualTo(2);
    }

    @Test
    void O26_candidatesBehindALeaderStandBy_andAllOtherWaitersAreBlocked() {
        queue("plain", "", "");
        queue("taken by hand", "", "");
        putRun("taken by hand", "succeeded");
        put(JobAndPoolNames.onceRecord("migrate", "v42"), run("running", queue("migrate", "", ""), now));
        queue("no leader", "worker", CandidateActorNames.newActor("web1"));
        assertThat(figures().standBys()).isZero();
        queue(
                "scheduler",
                "web1 #00000000000000a1",
                CandidateActorNames.newActor("web2"),
                "admin",
                CandidateActorNames.newActor("web3"));
        assertThat(figures().standBys()).isEqualTo(2);
    }

    @Test
    void O27_pagesBeyondTheMemoryOfAScanHaveEachJobOnce() {
        List<String> expected = new ArrayList<>(List.of("zombie"));
        putRun("zombie", "running");
        for (int job = 100; job < 160; job++) {
            expected.addAll(List.of("job" + job, "job" + job + "/part"));
            putRun("job" + job, "succeeded");
            putRun("job" + job + "/part", "succeeded");
        }
        assertThat(IntStream.rangeClosed(1, 4).mapToObj(this::page))
                .allMatch(page -> page.found() == 121 && page.complete())
                .flatMap(JobStatusQueries.Listing::jobs)
                .map(JobStatusQueries.Job::name)
                .isEqualTo(expected);
    }

    @Test
    void O27_aPageTakesTwoScans_howeverFarItIs() {
        List<String> failed = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (int job = 1_000; job < 3_000; job++) {
            putRun("job" + job, job % 2 == 0 ? "failed" : "succeeded");
            (job % 2 == 0 ? failed : others).add("job" + job);
        }
        failed.addAll(others);
        JobStatusQueries inMoreMemory =
                new JobStatusQueries(new RecordScanScheduler(this::query, 80 << 10), Caller.UNRESTRICTED);
        inMoreMemory.page("", "", JobFilter.ALL, 1).join();
        int ofOneScan = queries - AdminConsoleService.PAGE_SIZE;
        for (int page : List.of(1, 10, 21, 40)) {
            queries = 0;
            assertThat(((JobStatusQueries.Listing) inMoreMemory
                                    .page("", "", JobFilter.ALL, page)
                                    .join())
                            .jobs())
                    .map(JobStatusQueries.Job::name)
                    .isEqualTo(failed.subList(
                            (page - 1) * AdminConsoleService.PAGE_SIZE, page * AdminConsoleService.PAGE_SIZE));
            assertThat(queries).isLessThanOrEqualTo(2 * ofOneScan + AdminConsoleService.PAGE_SIZE);
        }
    }

    @ParameterizedTest
    @CsvSource({"a|-|/|0", "a|/|🔑|\uFF21"})
    void K7_thePagesOfRunsHaveEachJobOnce_whereverItsRecordsLie(String letters) {
        Random random = new Random(1);
        String[] parts = letters.split("\\|", -1);
        TreeSet<String> names = new TreeSet<>();
        while (names.size() < 400) {
            names.add("j"
                    + random.ints(random.nextInt(6), 0, 4)
                            .mapToObj(at -> parts[at])
                            .collect(joining()));
        }
        for (String name : names) {
            List.of("!", "k").forEach(key -> put(JobAndPoolNames.onceRecord(name, key), run("succeeded", 1, now)));
        }
        assertThat(jobsWithRuns())
                .allMatch(job -> job.runs().size() == 2)
                .map(JobPageSearch.Job::name)
                .isEqualTo(List.copyOf(names));
    }

    @Test
    void aPageOfRunsReadsNoRecordsOfDistantPages() {
        IntStream.range(10_000, 15_000).forEach(job -> putRun("job" + job, "succeeded"));
        assertThat(jobsWithRuns()).hasSize(5_000);
        assertThat(queries).isEqualTo(2 * 5_000 / AdminConsoleService.PAGE_SIZE);
    }

    private List<JobPageSearch.Job> jobsWithRuns() {
        List<JobPageSearch.Job> all = new ArrayList<>();
        for (boolean more = true; more; ) {
            String after = all.isEmpty() ? "" : all.get(all.size() - 1).name();
            JobPageSearch.Jobs page =
                    (JobPageSearch.Jobs) scans.submit(Caller.UNRESTRICTED, new JobPageSearch.Scan("", after), 1)
                            .join();
            assertThat(page.complete()).isTrue();
            all.addAll(page.jobs());
            more = page.more();
        }
        return all;
    }

    @Test
    void O27_longFieldsAndKeysDoNotMakeAPageLong() {
        for (int run = 0; run < 30; run++) {
            put(
                    JobAndPoolNames.onceRecord("odd", run + "k".repeat(900)),
                    run("failed", 1, now).replace("web1", "h".repeat(20_000)) + occurrence(now, DAY));
        }
        JobStatusQueries.Listing page = page(1);
        assertThat(page.toString()).hasSizeLessThan(2 * JobStatusQueries.MAX_RUNS_LENGTH);
        assertThat(page.complete()).isFalse();
        assertThat(one("odd").jobs().get(0).runs()).hasSize(30);
    }

    @Test
    void O27_jobsThatAreNestedTooDeeplyAreCounted_andHideNoOther() {
        for (int depth = 0; depth < JobStatusScanner.MAX_NESTED_JOBS + 3; depth++) {
            putRun("alpha" + "/a".repeat(depth), "succeeded");
        }
        putRun("beta", "failed");
        assertThat(listed()).hasSize(JobStatusScanner.MAX_NESTED_JOBS + 1).contains("beta");
        assertThat(figures().jobs().omittedTroubled()).isEqualTo(3);
        assertThat(page(1).complete()).isFalse();
    }

    @Test
    void O27_oneJobIsReadWithoutTheJobsBelowItsName() {
        IntStream.range(0, 5 * RecordScanner.STEP_RECORDS).forEach(job -> putRun("a/0/" + job, "failed"));
        putRun("a", "succeeded");
        assertThat(one("a").jobs()).singleElement().returns("ok", JobStatusQueries.Job::state);
        assertThat(queries).isEqualTo(2);
    }
}

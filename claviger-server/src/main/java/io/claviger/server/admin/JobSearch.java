package io.claviger.server.admin;

import io.claviger.engine.LockMachine;
import io.claviger.engine.RecordView;
import io.claviger.internal.DerivedNames;
import io.claviger.kv.Entry;
import io.claviger.once.JobRun;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * One search for a page of run-once jobs, each with its last runs. It keeps no more than the page.
 */
final class JobSearch {
    /** How many runs of each job are shown. */
    static final int RUNS = 5;

    /** A search ends after this many visible records, so that a job with very many keys cannot make it slow. */
    static final int MAX_RECORDS = 100_000;

    private static final Comparator<Found> NEWEST_FIRST = Comparator.<Found>comparingLong(
                    found -> found.run().startedMillis())
            .thenComparing(found -> found.run().key())
            .reversed();

    /**
     * A page of jobs.
     *
     * @param more whether more jobs follow
     * @param complete false if the search has ended before the last record
     */
    record Jobs(long timeMillis, List<Job> jobs, boolean more, boolean complete) {}

    record Job(String name, List<Run> runs) {}

    record Run(
            String key,
            String state,
            String host,
            int attempts,
            long startedMillis,
            @Nullable Double durationSeconds,
            @Nullable Integer exitStatus) {
        static Run of(JobRun run) {
            return new Run(
                    run.key(),
                    run.state().word(),
                    run.host(),
                    run.attempts(),
                    run.started().toEpochMilli(),
                    run.duration().map(length -> length.toMillis() / 1e3).orElse(null),
                    run.exitStatus().isPresent() ? run.exitStatus().getAsInt() : null);
        }

        Run abandoned() {
            return new Run(key, JobRun.State.ABANDONED.word(), host, attempts, startedMillis, null, null);
        }
    }

    /** A run, with what it takes to tell whether it is abandoned. */
    private record Found(Run run, boolean running, long token, long version) {}

    private final RecordScan records;
    private final String prefix;
    private final String afterName;
    private final NavigableMap<String, List<Found>> jobs = new TreeMap<>();
    private int read;

    /**
     * Describes a search.
     *
     * @param prefix the start of the jobs' names
     * @param afterName the last name of the previous page; empty for the first page
     */
    record Scan(String prefix, String afterName) implements SharedScans.Scan {
        @Override
        public IntFunction<Object> run(RecordScan records) {
            Jobs found = new JobSearch(records, prefix, afterName).run();
            return page -> found;
        }
    }

    private JobSearch(RecordScan records, String prefix, String afterName) {
        this.records = records;
        this.prefix = prefix;
        this.afterName = afterName;
    }

    private Jobs run() {
        boolean complete = records.visit(DerivedNames.ONCE_PREFIX + prefix, "", this::visit);
        return records.engine().query(machine -> page(machine, complete));
    }

    private boolean visit(RecordView record) {
        boolean hasRoom = ++read <= MAX_RECORDS;
        if (hasRoom) {
            add(record);
        }
        return hasRoom;
    }

    private void add(RecordView record) {
        Entry entry = RecordScan.entry(record);
        JobRun.of(entry)
                .filter(run -> run.name().startsWith(prefix) && run.name().compareTo(afterName) > 0)
                .ifPresent(run -> {
                    List<Found> runs = jobs.computeIfAbsent(run.name(), name -> new ArrayList<>());
                    runs.add(new Found(Run.of(run), run.state() == JobRun.State.RUNNING, run.token(), entry.version()));
                    runs.sort(NEWEST_FIRST);
                    if (runs.size() > RUNS) {
                        runs.remove(RUNS);
                    }
                    if (jobs.size() > Console.PAGE + 1) {
                        jobs.pollLastEntry();
                    }
                });
    }

    private Jobs page(LockMachine machine, boolean complete) {
        List<Job> shown = jobs.entrySet().stream()
                .limit(Console.PAGE)
                .map(job -> new Job(
                        job.getKey(),
                        job.getValue().stream()
                                .map(found -> isAbandoned(machine, job.getKey(), found)
                                        ? found.run().abandoned()
                                        : found.run())
                                .toList()))
                .toList();
        return new Jobs(System.currentTimeMillis(), shown, jobs.size() > Console.PAGE, complete);
    }

    /** The attempt may have reported its end and released the lock since its record was read. */
    private static boolean isAbandoned(LockMachine machine, String name, Found found) {
        return found.running()
                && !JobScan.holds(machine, name, found.token())
                && machine
                        .records(DerivedNames.onceRecord(name, found.run().key()), "", 1, RecordScan.STEP_BYTES)
                        .stream()
                        .anyMatch(record -> record.version() == found.version());
    }
}

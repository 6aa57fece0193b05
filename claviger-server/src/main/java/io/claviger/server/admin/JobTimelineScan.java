package io.claviger.server.admin;

import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.once.JobRun;
import io.claviger.once.JobTimeline;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * One search for the runs of all jobs within a time, for the console (SPEC O55). Each job has a <i>lane</i> with a fixed
 * number of slots, so the memory and the response do not grow with the runs.
 *
 * @param length the time before now
 * @param text a part of the jobs' names, in any case
 * @param host the host of the runs; empty for all runs, including the missed ones
 * @param afterName the last name of the previous page; empty for the first page
 */
public record JobTimelineScan(Duration length, String text, String host, State state, String afterName)
        implements RecordScanScheduler.Scan {
    static final int MAX_LANES = 200;
    static final int SLOTS = 96;
    private static final int MAX_HOSTS = 8;
    private static final int MAX_HOST_LENGTH = 64;

    /** What became of a run. A slot with several runs shows the one that comes last here. */
    public enum State {
        /** Only for the selection. */
        ALL(0),
        SUCCEEDED(1),
        RUNNING(2),
        MISSED(3),
        FAILED(4);

        /** Stands for the state in a mark. */
        private final int number;

        State(int number) {
            this.number = number;
        }
    }

    /**
     * A page of lanes, in the order of their names.
     *
     * @param counts the runs of all pages by their state, whatever state is selected
     */
    record Timeline(
            long timeMillis,
            long sinceMillis,
            int slots,
            Map<String, Integer> counts,
            List<Lane> jobs,
            boolean more,
            boolean complete) {}

    /** @param marks for each slot with a run: the first and last slot, the state, the number of runs, and the host's index */
    record Lane(String name, List<String> hosts, boolean moreHosts, Map<String, Integer> counts, List<int[]> marks) {}

    @Override
    public IntFunction<Object> run(RecordScanner records) {
        Timeline found = new Search(this, records).run();
        return _ -> found;
    }

    private record Mark(int first, int last, State state, int runs, String host) {
        Mark with(Mark other) {
            Mark worse = other.state.compareTo(state) > 0 ? other : this;
            return new Mark(first, worse.last, worse.state, runs + other.runs, worse.host);
        }
    }

    private static final class LaneBuilder {
        final NavigableSet<String> hosts = new TreeSet<>();
        final Map<String, Integer> counts = new TreeMap<>();
        final Map<Integer, Mark> marks = new TreeMap<>();
        boolean moreHosts;

        void add(Mark mark) {
            counts.merge(word(mark.state()), mark.runs(), Integer::sum);
            marks.merge(mark.first(), mark, Mark::with);
            if (!mark.host().isEmpty() && hosts.add(mark.host()) && hosts.size() > MAX_HOSTS) {
                hosts.removeLast();
                moreHosts = true;
            }
        }

        Lane build(String name) {
            List<String> listed = List.copyOf(hosts);
            return new Lane(
                    name,
                    listed,
                    moreHosts,
                    counts,
                    marks.values().stream()
                            .sorted(Comparator.comparing(Mark::state))
                            .map(mark -> new int[] {
                                mark.first(), mark.last(), mark.state().number, mark.runs(), listed.indexOf(mark.host())
                            })
                            .toList());
        }
    }

    private static String word(State state) {
        return state.name().toLowerCase(Locale.ROOT);
    }

    private static final class Search {
        private final JobTimelineScan scan;
        private final RecordScanner records;
        private final Predicate<JobTimeline.Row> hasText;
        private final Instant now = Instant.now();
        private final Instant since;
        private final Map<String, Integer> counts = new TreeMap<>();
        private final NavigableMap<String, LaneBuilder> lanes = new TreeMap<>();
        private boolean more;

        Search(JobTimelineScan scan, RecordScanner records) {
            this.scan = scan;
            this.records = records;
            this.hasText = Listings.matches(scan.text, JobTimeline.Row::name);
            this.since = now.minus(scan.length);
        }

        Timeline run() {
            JobTimeline timeline = new JobTimeline(since, run -> JobStatusScanner.checked(records, run), this::add);
            JobStatusScanner jobs = new JobStatusScanner(records, JobStatusScanner.Scope.ALL, timeline::add);
            records.visit(JobAndPoolNames.ONCE_PREFIX, "", record -> {
                if (jobs.add(record)) {
                    timeline.add(RecordScanner.entry(record));
                }
                return true;
            });
            boolean complete = jobs.finish().isComplete();
            return new Timeline(
                    System.currentTimeMillis(),
                    since.toEpochMilli(),
                    SLOTS,
                    counts,
                    lanes.entrySet().stream()
                            .map(lane -> lane.getValue().build(lane.getKey()))
                            .toList(),
                    more,
                    complete);
        }

        private void add(JobTimeline.Row row) {
            if (!hasText.test(row)) {
                return;
            }
            switch (row) {
                case JobTimeline.Run(JobRun run, Optional<String> _)
                when scan.host.isEmpty() || scan.host.equals(shortened(run.host())) -> {
                    State state = switch (run.state()) {
                        case SUCCEEDED -> State.SUCCEEDED;
                        case RUNNING -> State.RUNNING;
                        case FAILED, ABANDONED -> State.FAILED;
                    };
                    Instant end = state == State.RUNNING
                            ? now
                            : run.started().plus(run.duration().orElse(Duration.ZERO));
                    add(row.name(), run.started(), end, state, shortened(run.host()));
                }
                case JobTimeline.Missed missed
                when scan.host.isEmpty() -> {
                    List<Instant> times = missed.runs().isEmpty()
                            ? List.of(missed.time())
                            : missed.runs().stream()
                                    .map(JobTimeline.DueRun::time)
                                    .toList();
                    times.forEach(time -> add(row.name(), time, time, State.MISSED, ""));
                }
                case JobTimeline.Run _, JobTimeline.Missed _ -> {}
            }
        }

        private void add(String name, Instant start, Instant end, State state, String host) {
            counts.merge(word(state), 1, Integer::sum);
            if ((scan.state == State.ALL || scan.state == state) && name.compareTo(scan.afterName) > 0) {
                lanes.computeIfAbsent(name, _ -> new LaneBuilder())
                        .add(new Mark(slotOf(start), slotOf(end), state, 1, host));
            }
            if (lanes.size() > MAX_LANES) {
                lanes.pollLastEntry();
                more = true;
            }
        }

        private int slotOf(Instant time) {
            double share = (double) (time.toEpochMilli() - since.toEpochMilli()) / scan.length.toMillis();
            return Math.clamp((long) (share * SLOTS), 0, SLOTS - 1);
        }

        private static String shortened(String host) {
            return host.codePointCount(0, host.length()) > MAX_HOST_LENGTH
                    ? host.substring(0, host.offsetByCodePoints(0, MAX_HOST_LENGTH))
                    : host;
        }
    }
}

package io.claviger.server.admin;

import io.claviger.once.JobStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The result of one scan for the Jobs page: the number of jobs in each state, and the names of as many as fit into its
 * memory, the troubled ones first. A page beyond these names needs a further scan, which begins at a <i>seek point</i>:
 * one of some evenly spaced jobs that the first scan has recorded.
 */
final class JobListingWindow {
    /** The memory of a sort key, without the characters of its name. */
    private static final int KEY_BYTES = 112;

    /** A scan keeps the first window, its seek points, a window that it fills, and a page. */
    private static final int PARTS_OF_MEMORY = 4;

    private static final Comparator<SortKey> ORDER =
            Comparator.comparing(SortKey::trouble).thenComparing(SortKey::name);

    /** In the order of the list. */
    private enum Trouble {
        OVERDUE,
        FAILED,
        WARNED,
        NONE;

        static Trouble of(JobStatus job) {
            if (job.needsAttention()) {
                return job.state() == JobStatus.State.OVERDUE ? OVERDUE : FAILED;
            }
            return job.mutedUntil().isEmpty() && !job.warnings().isEmpty() ? WARNED : NONE;
        }
    }

    /**
     * The jobs of a listing.
     *
     * @param prefix the start of their names
     * @param text a part of their names or of their last hosts, in any case
     */
    record Selection(String prefix, String text, JobFilter filter) {
        static final Selection ALL = new Selection("", "", JobFilter.ALL);
    }

    private record SortKey(Trouble trouble, String name) {
        long bytes() {
            return KEY_BYTES + (long) Character.BYTES * name.length();
        }
    }

    /**
     * @param number its number among the jobs with the same trouble, from 1. The scan finds them nearly in the order of
     * their names
     */
    private record SeekPoint(SortKey key, int number) {}

    private final RecordScanner records;
    private final Selection selection;
    private final Predicate<JobStatus> hasText;
    private final JobStatusScanner.Scope scope;
    private final @Nullable SortKey after;
    private final NavigableSet<SortKey> keys = new TreeSet<>(ORDER);
    private final Map<JobStatus.State, Integer> counts = new EnumMap<>(JobStatus.State.class);
    private final Map<Trouble, Integer> seenCounts = new EnumMap<>(Trouble.class);
    private final List<SeekPoint> seekPoints = new ArrayList<>();
    private long seekPointBytes;
    private long spacing = 1;

    /** The number of jobs before this window. */
    private int jobsBefore;

    private int muted;
    private int warned;
    private int failedUnwatched;
    private int found;
    private boolean complete;
    private long bytes;

    /** The first key that did not fit. */
    private @Nullable SortKey end;

    private JobListingWindow(
            RecordScanner records, Selection selection, JobStatusScanner.Scope scope, @Nullable SortKey after) {
        this.records = records;
        this.selection = selection;
        this.hasText = Listings.<JobStatus>matches(selection.text(), JobStatus::name)
                .or(Listings.matches(selection.text(), job -> job.lastRun().host()));
        this.scope = scope;
        this.after = after;
    }

    /** Scans the selected jobs. The counts of the states ignore the filter. Blocks. */
    static JobListingWindow first(RecordScanner records, Selection selection, JobStatusScanner.Scope scope) {
        return new JobListingWindow(records, selection, scope, null).fill();
    }

    private JobListingWindow fill() {
        complete = new JobStatusScanner(
                        records, scope, job -> add(job.watchedStatus(), job.isWatched() || job.isKeyed()))
                .read(selection.prefix())
                .isComplete();
        return this;
    }

    private void add(JobStatus job, boolean isWatched) {
        if (!job.name().startsWith(selection.prefix()) || !hasText.test(job)) {
            return;
        }
        if (job.mutedUntil().isPresent()) {
            muted++;
        } else {
            counts.merge(job.state(), 1, Integer::sum);
            failedUnwatched += !isWatched && job.state() == JobStatus.State.FAILED ? 1 : 0;
        }
        Trouble trouble = Trouble.of(job);
        warned += trouble == Trouble.WARNED ? 1 : 0;
        if (!selection.filter().matches(job)) {
            return;
        }
        found++;
        SortKey key = new SortKey(trouble, job.name());
        if (after == null) {
            addSeekPoint(key);
        }
        if (after != null && ORDER.compare(key, after) <= 0) {
            jobsBefore++;
        } else if (end == null || ORDER.compare(key, end) < 0) {
            keys.add(key);
            bytes += key.bytes();
            while (bytes > records.maxBytes() / PARTS_OF_MEMORY && keys.size() > 1) {
                end = keys.last();
                keys.remove(end);
                bytes -= end.bytes();
            }
        }
    }

    private void addSeekPoint(SortKey key) {
        int number = seenCounts.merge(key.trouble(), 1, Integer::sum);
        if (number % spacing == 0) {
            seekPoints.add(new SeekPoint(key, number));
            seekPointBytes += key.bytes();
        }
        while (seekPointBytes > records.maxBytes() / PARTS_OF_MEMORY) {
            spacing *= 2;
            seekPoints.removeIf(seekPoint -> seekPoint.number() % spacing != 0);
            seekPointBytes = seekPoints.stream()
                    .mapToLong(seekPoint -> seekPoint.key().bytes())
                    .sum();
        }
    }

    /** Estimates how many jobs lie up to a seek point. */
    private int positionAfter(SeekPoint seekPoint) {
        return seekPoint.number()
                + seenCounts.entrySet().stream()
                        .filter(jobs -> jobs.getKey().compareTo(seekPoint.key().trouble()) < 0)
                        .mapToInt(Map.Entry::getValue)
                        .sum();
    }

    /** Returns a window that begins at a position, or a little before it. */
    private JobListingWindow near(int position) {
        for (int target = position; ; ) {
            int latest = target;
            Optional<SeekPoint> seekPoint = seekPoints.stream()
                    .filter(each -> positionAfter(each) <= latest)
                    .max(Comparator.comparingInt(this::positionAfter))
                    .filter(each -> positionAfter(each) >= keys.size());
            if (seekPoint.isEmpty()) {
                return this;
            }
            JobListingWindow window = new JobListingWindow(
                            records, selection, scope, seekPoint.get().key())
                    .fill();
            if (window.jobsBefore <= position) {
                return window;
            }
            target = positionAfter(seekPoint.get()) - (window.jobsBefore - position);
        }
    }

    /** Returns some names, from a position in the order of all jobs. Blocks if they are beyond this window. */
    List<String> names(int from, int limit) {
        List<String> names = new ArrayList<>();
        if (from >= found) {
            return names;
        }
        JobListingWindow window = near(from);
        for (int skipped = from - window.jobsBefore; ; window.fill()) {
            window.keys.stream().skip(skipped).limit(limit - names.size()).forEach(key -> names.add(key.name()));
            if (names.size() == limit || window.end == null) {
                return names;
            }
            skipped = Math.max(0, skipped - window.keys.size());
            window = new JobListingWindow(records, selection, scope, window.keys.last());
        }
    }

    /** Returns the number of jobs that have a state, and are not muted. */
    int count(JobStatus.State state) {
        return counts.getOrDefault(state, 0);
    }

    int muted() {
        return muted;
    }

    /** Returns the number of jobs that have a warning, and are neither muted, overdue nor failed. */
    int warned() {
        return warned;
    }

    int failedUnwatched() {
        return failedUnwatched;
    }

    /** Returns the number of jobs that match the filter. */
    int found() {
        return found;
    }

    /** See {@link JobStatusScanner#isComplete}. */
    boolean isComplete() {
        return complete;
    }
}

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
import org.jspecify.annotations.Nullable;

/**
 * The result of one scan for the Jobs page: the number of jobs in each state, and the names of as many as fit into its
 * memory, the troubled ones first. A page beyond these names needs a further scan, which begins at a <i>landmark</i>:
 * one of some evenly spaced jobs that the first scan has noted.
 */
final class JobWindow {
    /** The memory of a place, without the characters of its name. */
    private static final int PLACE_BYTES = 112;

    /** A scan keeps the first window, its landmarks, a window that it fills, and a page. */
    private static final int PARTS_OF_MEMORY = 4;

    private static final Comparator<Place> ORDER =
            Comparator.comparing(Place::trouble).thenComparing(Place::name);

    private record Place(JobStatus.State trouble, String name) {
        long bytes() {
            return PLACE_BYTES + (long) Character.BYTES * name.length();
        }
    }

    /** @param number its number among the jobs with the same trouble, from 1. The scan meets them nearly in the order of their names */
    private record Landmark(Place place, int number) {}

    private final RecordScan records;
    private final String prefix;
    private final JobScan.Scope scope;
    private final @Nullable Place after;
    private final NavigableSet<Place> places = new TreeSet<>(ORDER);
    private final Map<JobStatus.State, Integer> counts = new EnumMap<>(JobStatus.State.class);
    private final Map<JobStatus.State, Integer> met = new EnumMap<>(JobStatus.State.class);
    private final List<Landmark> landmarks = new ArrayList<>();
    private long landmarkBytes;
    private long spacing = 1;

    /** The number of jobs before this window. */
    private int passed;

    private int muted;
    private boolean complete;
    private long bytes;

    /** The first place that did not fit. */
    private @Nullable Place end;

    private JobWindow(RecordScan records, String prefix, JobScan.Scope scope, @Nullable Place after) {
        this.records = records;
        this.prefix = prefix;
        this.scope = scope;
        this.after = after;
    }

    /** Scans the jobs whose names begin with a prefix. Blocks. */
    static JobWindow first(RecordScan records, String prefix, JobScan.Scope scope) {
        return new JobWindow(records, prefix, scope, null).fill();
    }

    private JobWindow fill() {
        complete = new JobScan(records, scope, this::add).read(prefix).isComplete();
        return this;
    }

    private void add(JobStatus job) {
        if (!job.name().startsWith(prefix)) {
            return;
        }
        if (job.mutedUntil().isPresent()) {
            muted++;
        } else {
            counts.merge(job.state(), 1, Integer::sum);
        }
        Place place = new Place(job.needsAttention() ? job.state() : JobStatus.State.OK, job.name());
        if (after == null) {
            note(place);
        }
        if (after != null && ORDER.compare(place, after) <= 0) {
            passed++;
        } else if (end == null || ORDER.compare(place, end) < 0) {
            places.add(place);
            bytes += place.bytes();
            while (bytes > records.maxBytes() / PARTS_OF_MEMORY && places.size() > 1) {
                end = places.last();
                places.remove(end);
                bytes -= end.bytes();
            }
        }
    }

    private void note(Place place) {
        int number = met.merge(place.trouble(), 1, Integer::sum);
        if (number % spacing == 0) {
            landmarks.add(new Landmark(place, number));
            landmarkBytes += place.bytes();
        }
        while (landmarkBytes > records.maxBytes() / PARTS_OF_MEMORY) {
            spacing *= 2;
            landmarks.removeIf(landmark -> landmark.number() % spacing != 0);
            landmarkBytes = landmarks.stream()
                    .mapToLong(landmark -> landmark.place().bytes())
                    .sum();
        }
    }

    /** Estimates how many jobs lie up to a landmark. */
    private int positionBehind(Landmark landmark) {
        return landmark.number()
                + met.entrySet().stream()
                        .filter(jobs -> jobs.getKey().compareTo(landmark.place().trouble()) < 0)
                        .mapToInt(Map.Entry::getValue)
                        .sum();
    }

    /** Returns a window that begins at a position, or a little before it. */
    private JobWindow near(int position) {
        for (int aim = position; ; ) {
            int latest = aim;
            Optional<Landmark> landmark = landmarks.stream()
                    .filter(each -> positionBehind(each) <= latest)
                    .max(Comparator.comparingInt(this::positionBehind))
                    .filter(each -> positionBehind(each) >= places.size());
            if (landmark.isEmpty()) {
                return this;
            }
            JobWindow window =
                    new JobWindow(records, prefix, scope, landmark.get().place()).fill();
            if (window.passed <= position) {
                return window;
            }
            aim = positionBehind(landmark.get()) - (window.passed - position);
        }
    }

    /** Returns some names, from a position in the order of all jobs. Blocks if they are beyond this window. */
    List<String> names(int from, int limit) {
        List<String> names = new ArrayList<>();
        if (from >= total()) {
            return names;
        }
        JobWindow window = near(from);
        for (int skipped = from - window.passed; ; window.fill()) {
            window.places.stream().skip(skipped).limit(limit - names.size()).forEach(place -> names.add(place.name()));
            if (names.size() == limit || window.end == null) {
                return names;
            }
            skipped = Math.max(0, skipped - window.places.size());
            window = new JobWindow(records, prefix, scope, window.places.last());
        }
    }

    /** Returns the number of jobs that have a state, and are not muted. */
    int count(JobStatus.State state) {
        return counts.getOrDefault(state, 0);
    }

    int muted() {
        return muted;
    }

    int total() {
        return muted + counts.values().stream().mapToInt(Integer::intValue).sum();
    }

    /** See {@link JobScan#isComplete}. */
    boolean isComplete() {
        return complete;
    }
}

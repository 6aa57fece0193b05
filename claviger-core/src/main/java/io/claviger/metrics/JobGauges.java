package io.claviger.metrics;

import io.claviger.once.JobStatus;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Selects the jobs that get gauges (SPEC O14), in memory that does not depend on their number. Not thread-safe.
 *
 * <p>Troubled jobs come first. If places are short, the names that begin alike share them: wherever the names branch,
 * each branch gets an equal part, and passes on what it does not need. So the many jobs of {@code alpha/} take no place
 * from the few of {@code beta/}, whichever way teams divide the names.
 *
 * <p>Internal; may change in any release.
 */
public final class JobGauges {
    /** The number of places. A job takes one for each {@link #PLACE_BYTES} bytes of its name. */
    public static final int PLACES = 1_000;

    /** Healthy jobs get at least this many places, even if the troubled ones take all others. */
    public static final int HEALTHY_PLACES = 100;

    /** The length of a name that fits into one place, in UTF-8. */
    public static final int PLACE_BYTES = 128;

    /** Prometheus' format has no escapes for these characters. The last part keeps different names apart. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}&&[^\\n]]|\\\\(?=u00[0-9a-f]{2})");

    /** The gauges of one job. Immutable. */
    public static final class Row {
        private final String label;
        private final int places;
        private final double[] values;

        private Row(JobStatus job) {
            label = label(job.name());
            places = 1 + (label.getBytes(StandardCharsets.UTF_8).length - 1) / PLACE_BYTES;
            values = Arrays.stream(JobMetric.values())
                    .mapToDouble(metric -> metric.of(job))
                    .toArray();
        }

        /** Returns the value of the label {@link JobMetric#LABEL}. */
        public String name() {
            return label;
        }

        /** Returns the value of a gauge. */
        @SuppressWarnings("EnumOrdinal") // The array has the order of the constants.
        public double value(JobMetric metric) {
            return values[metric.ordinal()];
        }
    }

    /**
     * The jobs with gauges, and the numbers of the others.
     *
     * @param omitted all jobs without gauges
     * @param omittedTroubled those of them that need attention, or whose state is unknown
     */
    public record Selection(List<Row> rows, int omitted, int omittedTroubled) {}

    private final Group troubled = new Group();
    private final Group healthy = new Group();

    /** Returns the selection among some jobs. */
    public static Selection of(List<JobStatus> jobs) {
        JobGauges gauges = new JobGauges();
        jobs.forEach(gauges::add);
        return gauges.select();
    }

    /** Returns the label for the name of a job. Control characters become escapes as in Java, except the line feed. */
    public static String label(String name) {
        return UNPRINTABLE
                .matcher(name)
                .replaceAll(found -> Matcher.quoteReplacement(String.format(
                        Locale.ROOT, "\\u%04x", (int) found.group().charAt(0))));
    }

    /** Takes a job. Each name comes once. */
    public void add(JobStatus job) {
        (job.needsAttention() ? troubled : healthy).add(new Row(job));
    }

    /** Counts jobs whose state could not be read. */
    public void addUnknown(int jobs) {
        troubled.count += jobs;
    }

    /** Returns the selection among the jobs so far. */
    public Selection select() {
        troubled.reduceTo(PLACES);
        healthy.reduceTo(Math.max(HEALTHY_PLACES, PLACES - troubled.places));
        return new Selection(
                Stream.concat(troubled.rows.stream(), healthy.rows.stream()).toList(),
                troubled.omitted() + healthy.omitted(),
                troubled.omitted());
    }

    /** The jobs of one kind that may still get a place. */
    private static final class Group {
        private static final Comparator<Row> BY_NAME = Comparator.comparing(Row::name);

        List<Row> rows = new ArrayList<>();
        int places;
        int count;

        void add(Row row) {
            rows.add(row);
            places += row.places;
            count++;
            if (places > PLACES + PLACES / 4) {
                reduceTo(PLACES);
            }
        }

        int omitted() {
            return count - rows.size();
        }

        void reduceTo(int most) {
            rows.sort(BY_NAME);
            List<Row> kept = new ArrayList<>();
            places = share(rows, most, kept);
            kept.sort(BY_NAME);
            rows = kept;
        }

        /** Divides places among sorted rows, and returns how many it has used. */
        private static int share(List<Row> sorted, int places, List<Row> kept) {
            int needed = placesOf(sorted);
            if (needed <= places) {
                kept.addAll(sorted);
                return needed;
            }
            if (sorted.size() == 1 || places == 0) {
                return 0;
            }
            List<List<Row>> branches = branches(sorted);
            branches.sort(Comparator.comparingInt(Group::placesOf));
            int used = 0;
            for (int i = 0; i < branches.size(); i++) {
                int remaining = branches.size() - i;
                int roundedUp = (places - used + remaining - 1) / remaining;
                used += share(branches.get(i), roundedUp, kept);
            }
            return used;
        }

        /** Splits sorted rows at the first character in which their names differ. */
        private static List<List<Row>> branches(List<Row> sorted) {
            int fork = Arrays.mismatch(
                    sorted.get(0).label.toCharArray(),
                    sorted.get(sorted.size() - 1).label.toCharArray());
            List<List<Row>> branches = new ArrayList<>();
            int begin = 0;
            for (int i = 1; i <= sorted.size(); i++) {
                if (i == sorted.size() || !sorted.get(i).label.regionMatches(fork, sorted.get(begin).label, fork, 1)) {
                    branches.add(sorted.subList(begin, i));
                    begin = i;
                }
            }
            return branches;
        }

        private static int placesOf(List<Row> rows) {
            int places = 0;
            for (Row row : rows) {
                places += row.places;
            }
            return places;
        }
    }
}

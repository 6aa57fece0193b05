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
 * <p>Troubled jobs come first. If there are too few slots, the names share them by prefix: wherever the names branch,
 * each branch gets an equal part, and leaves the slots that it does not need to the others. So the many jobs of
 * {@code alpha/} take no slot from the few of {@code beta/}, whichever way teams divide the names.
 *
 * <p>Internal; may change in any release.
 */
public final class JobGaugeSelector {
    /** The number of slots. A job takes one for each {@link #SLOT_BYTES} bytes of its name. */
    public static final int MAX_SLOTS = 1_000;

    /** Healthy jobs get at least this many slots, even if the troubled ones take all others. */
    public static final int MIN_HEALTHY_SLOTS = 100;

    /** The length of a name that fits into one slot, in UTF-8. */
    public static final int SLOT_BYTES = 128;

    /** Prometheus' format has no escapes for these characters. The last part keeps different names apart. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}&&[^\\n]]|\\\\(?=u00[0-9a-f]{2})");

    /** The gauges of one job. Immutable. */
    public static final class JobGaugeValues {
        private final String label;
        private final int slots;
        private final double[] values;

        private JobGaugeValues(JobStatus job) {
            label = label(job.name());
            slots = 1 + (label.getBytes(StandardCharsets.UTF_8).length - 1) / SLOT_BYTES;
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
    public record SelectedJobs(List<JobGaugeValues> rows, int omitted, int omittedTroubled) {}

    private final JobGroup troubled = new JobGroup();
    private final JobGroup healthy = new JobGroup();

    /** Returns the selection among some jobs. */
    public static SelectedJobs of(List<JobStatus> jobs) {
        JobGaugeSelector selector = new JobGaugeSelector();
        jobs.forEach(selector::add);
        return selector.select();
    }

    /** Returns the label for the name of a job. Control characters become escapes as in Java, except the line feed. */
    public static String label(String name) {
        return UNPRINTABLE
                .matcher(name)
                .replaceAll(found -> Matcher.quoteReplacement(String.format(
                        Locale.ROOT, "\\u%04x", (int) found.group().charAt(0))));
    }

    /** Adds a job. Each name must be added only once. */
    public void add(JobStatus job) {
        (job.needsAttention() ? troubled : healthy).add(new JobGaugeValues(job));
    }

    /** Counts jobs whose state could not be read. */
    public void addUnknown(int jobs) {
        troubled.count += jobs;
    }

    /** Returns the selection among the jobs so far. */
    public SelectedJobs select() {
        troubled.reduceTo(MAX_SLOTS);
        healthy.reduceTo(Math.max(MIN_HEALTHY_SLOTS, MAX_SLOTS - troubled.slots));
        return new SelectedJobs(
                Stream.concat(troubled.rows.stream(), healthy.rows.stream()).toList(),
                troubled.omitted() + healthy.omitted(),
                troubled.omitted());
    }

    /** The jobs of one kind that may still get a slot. */
    private static final class JobGroup {
        private static final Comparator<JobGaugeValues> BY_NAME = Comparator.comparing(JobGaugeValues::name);

        List<JobGaugeValues> rows = new ArrayList<>();
        int slots;
        int count;

        void add(JobGaugeValues row) {
            rows.add(row);
            slots += row.slots;
            count++;
            if (slots > MAX_SLOTS + MAX_SLOTS / 4) {
                reduceTo(MAX_SLOTS);
            }
        }

        int omitted() {
            return count - rows.size();
        }

        void reduceTo(int maxSlots) {
            rows.sort(BY_NAME);
            List<JobGaugeValues> kept = new ArrayList<>();
            slots = share(rows, maxSlots, kept);
            kept.sort(BY_NAME);
            rows = kept;
        }

        /** Divides slots among sorted rows, and returns how many it has used. */
        private static int share(List<JobGaugeValues> sorted, int slots, List<JobGaugeValues> kept) {
            int needed = slotsOf(sorted);
            if (needed <= slots) {
                kept.addAll(sorted);
                return needed;
            }
            if (sorted.size() == 1 || slots == 0) {
                return 0;
            }
            List<List<JobGaugeValues>> branches = branches(sorted);
            branches.sort(Comparator.comparingInt(JobGroup::slotsOf));
            int used = 0;
            for (int i = 0; i < branches.size(); i++) {
                int remaining = branches.size() - i;
                int roundedUp = (slots - used + remaining - 1) / remaining;
                used += share(branches.get(i), roundedUp, kept);
            }
            return used;
        }

        /** Splits sorted rows at the first character in which their names differ. */
        private static List<List<JobGaugeValues>> branches(List<JobGaugeValues> sorted) {
            int fork = Arrays.mismatch(
                    sorted.get(0).label.toCharArray(),
                    sorted.get(sorted.size() - 1).label.toCharArray());
            List<List<JobGaugeValues>> branches = new ArrayList<>();
            int begin = 0;
            for (int i = 1; i <= sorted.size(); i++) {
                if (i == sorted.size() || !sorted.get(i).label.regionMatches(fork, sorted.get(begin).label, fork, 1)) {
                    branches.add(sorted.subList(begin, i));
                    begin = i;
                }
            }
            return branches;
        }

        private static int slotsOf(List<JobGaugeValues> rows) {
            int slots = 0;
            for (JobGaugeValues row : rows) {
                slots += row.slots;
            }
            return slots;
        }
    }
}

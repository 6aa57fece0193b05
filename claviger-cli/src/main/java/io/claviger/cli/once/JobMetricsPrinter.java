package io.claviger.cli.once;

import io.claviger.metrics.JobGaugeSelector;
import io.claviger.metrics.JobMetric;
import io.claviger.once.JobStatus;
import java.io.PrintWriter;
import java.util.List;

/** Prints the metrics of jobs as a server has them, for the textfile collector of Prometheus's node exporter. */
final class JobMetricsPrinter {
    private JobMetricsPrinter() {}

    /** @param missing the names without a run, which count as overdue */
    static void print(PrintWriter out, List<JobStatus> jobs, List<String> missing) {
        JobGaugeSelector.SelectedJobs listed = JobGaugeSelector.of(jobs);
        for (JobMetric metric : JobMetric.values()) {
            String name = header(out, metric.meter(), metric.description());
            listed.rows().forEach(job -> sample(out, name + label(job.name()), job.value(metric)));
            missing.forEach(
                    job -> sample(out, name + label(JobGaugeSelector.label(job)), metric == JobMetric.OVERDUE ? 1 : 0));
        }
        for (JobMetric.OmittedJobsMetric total : JobMetric.OmittedJobsMetric.values()) {
            sample(out, header(out, total.meter(), total.description()), total.of(listed));
        }
    }

    private static String header(PrintWriter out, String meter, String description) {
        String name = meter.replace('.', '_');
        out.print("# HELP " + name + " " + description + "\n# TYPE " + name + " gauge\n");
        return name;
    }

    private static String label(String job) {
        return "{" + JobMetric.LABEL + "=\""
                + job.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + "\"}";
    }

    private static void sample(PrintWriter out, String series, double value) {
        out.print(series + " " + value + "\n");
    }
}

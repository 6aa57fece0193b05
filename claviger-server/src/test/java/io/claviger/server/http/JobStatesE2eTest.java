package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the states of jobs in the metrics and in the console's API. */
class JobStatesE2eTest {
    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final long TODAY = System.currentTimeMillis() - DAY / 4;

    private final TestServer server = TestServer.builder().http().start();

    @AfterEach
    void close() {
        server.close();
    }

    static void putRun(TestServer server, String name, String state, int daysAgo) {
        putRuns(server, List.of(name), state, daysAgo);
    }

    private static void putRuns(TestServer server, List<String> names, String state, int daysAgo) {
        long start = TODAY - daysAgo * DAY;
        String run = "format=1&attempts=1&host=web1&token=7&duration_ms=1500&schedule=0+3+*+*+*&zone=UTC&state=" + state
                + "&started_ms=" + start + "&scheduled_ms=" + start + "&next_ms=" + (start + DAY) + "&due_ms="
                + (start + DAY + 300_000);
        try (TestConnection client = new TestConnection(server.text())) {
            client.send(new Request.Open("", 0, "writer"));
            client.next();
            for (String name : names) {
                client.apply(new Command.PutRecord(
                        Origin.NONE,
                        JobAndPoolNames.onceRecord(name, "" + start),
                        Bytes.copyOf(run.getBytes(StandardCharsets.UTF_8)),
                        Duration.ofDays(1).toNanos(),
                        Command.ANY_VERSION,
                        Optional.empty()));
            }
        }
    }

    /** Returns the first page of metrics that has the result of a scan. */
    static String metrics(TestServer server) {
        return await().until(
                        () -> new RestClient(server.httpUri())
                                .send("GET", "/metrics", "")
                                .body(),
                        page -> !page.contains("claviger_jobs_omitted NaN"));
    }

    private JsonArray jobs(String query) {
        return RestClient.json(new RestClient(server.httpUri()).send("GET", "/api/v1/job-states?" + query, ""))
                .getAsJsonArray("jobs");
    }

    private static List<String> column(JsonArray rows, String field) {
        return rows.asList().stream()
                .map(row -> row.getAsJsonObject().get(field).getAsString())
                .toList();
    }

    @Test
    void O14_aThousandJobsHaveMetrics_theTroubledOnesFirst() {
        putRuns(server, IntStream.range(0, 1_001).mapToObj(job -> "job" + job).toList(), "succeeded", 0);
        putRun(server, "z\"late\n", "succeeded", 2);
        putRun(server, "zombie", "running", 0);
        assertThat(metrics(server).lines())
                .contains(
                        "claviger_job_overdue{name=\"z\\\"late\\n\"} 1.0",
                        "claviger_job_failed{name=\"zombie\"} 1.0",
                        "claviger_job_overdue{name=\"job0\"} 0.0",
                        "claviger_job_last_duration_seconds{name=\"job0\"} 1.5",
                        "claviger_job_last_success_timestamp_seconds{name=\"job0\"} " + (TODAY + 1_500) / 1e3,
                        "claviger_jobs_omitted 3.0",
                        "claviger_jobs_omitted_troubled 0.0",
                        "claviger_lock_standbys 0.0")
                .filteredOn(line -> line.startsWith("claviger_job_"))
                .hasSize(8_000);
        assertThat(column(jobs("troubled=true"), "state")).containsExactly("overdue", "failed");
        assertThat(column(jobs("page=21"), "name")).containsExactly("job997", "job998", "job999");
    }

    @Test
    void O15_theRunsIncludeTheMissedOnesOfTheCheck_andNoGuesses() {
        putRun(server, "backup", "running", 6);
        putRun(server, "backup", "failed", 5);
        putRun(server, "backup", "succeeded", 2);
        putRun(server, "backup/old", "succeeded", 300);
        assertThat(column(jobs("name=backup").get(0).getAsJsonObject().getAsJsonArray("runs"), "state"))
                .containsExactly("missed", "succeeded", "failed", "abandoned");
        assertThat(column(jobs("q=backup/").get(0).getAsJsonObject().getAsJsonArray("runs"), "state"))
                .as("the recorded times are not those of the schedule, so only the first missed one is known")
                .containsExactly("missed", "succeeded");
        assertThat(jobs("name=back")).isEmpty();
    }
}

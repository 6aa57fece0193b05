package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.TestMySql;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.fixtures.server.TestServer;
import io.claviger.mysql.MySqlSchema;
import io.claviger.postgresql.PostgresSchema;
import io.claviger.testkit.DynamoEmulator;
import io.claviger.testkit.PostgresServer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the round trips and syncs in the first table of {@code docs/reference/performance.md}. */
@Tag("full")
class PerformancePageTest {
    /** Heartbeats, polls and sweeps fall into some repetitions, so the median counts. */
    private static final int REPETITIONS = 9;

    /** After this many requests, a waiter on MariaDB polls so rarely that no further poll falls into a release. */
    private static final int SLOW_POLLS = 16;

    @TempDir
    Path folder;

    private int requestsOfAWaiter = 1;

    private interface Step {
        /** Prepares the step, and returns the part that counts. */
        Callable<?> prepare(String name) throws Exception;
    }

    @Test
    void server() throws Exception {
        try (TestServer server =
                TestServer.builder().dataDirectory(folder.resolve("data")).start()) {
            assertServerRow("a durable server", server, folder.resolve("data"));
        }
    }

    @Test
    void cluster() throws Exception {
        try (TestCluster cluster = TestCluster.of(3, folder)
                .electionTimeout(TestCluster.LONG_ELECTION_TIMEOUT)
                .start()) {
            assertThat(cluster.leader()).isSameAs(cluster.node("a"));
            assertServerRow("a cluster, at its leader", cluster.leader(), cluster.directory("a"));
        }
    }

    @Test
    void postgresql() throws Exception {
        String url = PostgresServer.newDatabase(PostgresSchema.sql());
        int port = URI.create(url.substring("jdbc:".length())).getPort();
        try (Connection database = DriverManager.getConnection(url);
                Statement statement = database.createStatement();
                RoundTripCounter relay = new RoundTripCounter(port)) {
            assumeTrue(
                    database.getMetaData().getDatabaseMajorVersion() >= 15,
                    "skipped: pg_walinspect needs PostgreSQL 15");
            statement.execute("CREATE EXTENSION pg_walinspect");
            String commits = "SELECT count(*) FROM pg_get_wal_records_info('"
                    + value(statement, "SELECT pg_current_wal_flush_lsn()")
                    + "', pg_current_wal_flush_lsn()) WHERE record_type = 'COMMIT'";
            assertRow(
                    "PostgreSQL",
                    url.replace(":" + port + "/", ":" + relay.port() + "/"),
                    relay,
                    () -> Long.parseLong(value(statement, commits)));
        }
    }

    @Test
    void mariadb() throws Exception {
        try (TestMySql server = TestMySql.start("mariadb", Map.of("BINLOG", "on"));
                Connection database = DriverManager.getConnection(server.jdbcUrl("mariadb", "mysql"));
                Statement statement = database.createStatement();
                RoundTripCounter relay = new RoundTripCounter(server.port())) {
            String url = server.url(server.newDatabase(MySqlSchema.sql()));
            String commits = "SELECT variable_value FROM information_schema.global_status"
                    + " WHERE variable_name = 'binlog_commits'";
            requestsOfAWaiter = SLOW_POLLS;
            assertRow(
                    "MySQL, MariaDB",
                    url.replace(":" + server.port() + "/", ":" + relay.port() + "/") + "?session-ttl=10m",
                    relay,
                    () -> Long.parseLong(value(statement, commits)));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"native", "dynalock"})
    void dynamodb(String layout) throws Exception {
        String table = "counted-" + layout;
        InProcessCli create = InProcessCli.start(
                new BackendClientFactory(), DynamoTestSettings.here(), "table", "create", table, "--layout", layout);
        assertThat(create.status()).as(create.err()).isZero();
        int port = DynamoEmulator.endpoint().getPort();
        try (RoundTripCounter relay = new RoundTripCounter(port)) {
            String url = DynamoTestSettings.url(table).replace(":" + port, ":" + relay.port());
            assertRow("DynamoDB, layout `" + layout + "`", url + "&layout=" + layout, relay, relay.dynamoWrites::get);
        }
    }

    private static String value(Statement statement, String query) throws SQLException {
        try (ResultSet rows = statement.executeQuery(query)) {
            assertThat(rows.next()).isTrue();
            return rows.getString(1);
        }
    }

    private void assertServerRow(String backend, TestServer server, Path data) throws Exception {
        try (RoundTripCounter relay = new RoundTripCounter(server.text().getPort());
                Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
            recording.start();
            Path events = folder.resolve("events.jfr");
            assertRow(backend, "claviger://127.0.0.1:" + relay.port() + "?session-ttl=10m", relay, () -> {
                recording.dump(events);
                return RecordingFile.readAllEvents(events).stream()
                        .filter(event -> event.getEventType().getName().equals("jdk.FileForce"))
                        .filter(event -> String.valueOf(event.getString("path")).startsWith(data + "/"))
                        .count();
            });
        }
    }

    private void assertRow(String backend, String url, RoundTripCounter relay, Callable<Long> syncs) throws Exception {
        StringBuilder row = new StringBuilder("| " + backend + " |");
        int names = 0;
        try (LockClient client = LockClient.connect(url);
                LockClient other = LockClient.connect(url)) {
            Step lock = name -> () -> {
                client.lock(name).acquire().release();
                return null;
            };
            Step handOver = name -> {
                Lease held = client.lock(name).acquire();
                long before = relay.answered.get();
                CompletableFuture<Lease> next = other.lock(name).acquireAsync();
                await("it waits").until(() -> relay.answered.get() >= before + requestsOfAWaiter);
                return () -> {
                    held.release();
                    return next.get();
                };
            };
            // An extra run reads no pause. Whether that read gets a round trip of its own depends on the threads.
            Step job = name -> () -> client.once(name, "key").again().run(attempt -> {});
            for (Step step : List.of(lock, handOver, job)) {
                List<Long> roundTrips = new ArrayList<>();
                List<Long> synced = new ArrayList<>();
                for (int i = 0; i < REPETITIONS; i++) {
                    Callable<?> counted = step.prepare("name" + ++names);
                    long syncsBefore = syncs.call();
                    long roundTripsBefore = relay.begun.get();
                    Object result = counted.call();
                    roundTrips.add(relay.begun.get() - roundTripsBefore);
                    synced.add(syncs.call() - syncsBefore);
                    if (result instanceof Lease handedOver) {
                        handedOver.release();
                    }
                }
                row.append(" %d and %d |".formatted(median(roundTrips), median(synced)));
            }
        }
        assertThat(Files.readAllLines(Path.of("../docs/reference/performance.md")).stream()
                        .takeWhile(line -> !line.startsWith("## "))
                        .filter(line -> line.startsWith("| " + backend + " |")))
                .containsExactly(row.toString());
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }
}

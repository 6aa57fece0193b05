package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.process.Signals;
import io.claviger.fixtures.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands on a PostgreSQL that {@code lab/database} starts. The role {@code app} needs a password. */
@Tag("full")
class DatabaseE2eTest {
    private static final String SCRIPT = "../lab/database";
    private static final int MISSING_PROGRAMS = 3;
    private static final String PASSWORD = "s3cret";

    private static String folder = "";
    private static String port = "";

    @TempDir
    private Path home;

    @BeforeAll
    static void startDatabase() throws Exception {
        Path created = Files.createTempDirectory("claviger-postgresql");
        database("start", "postgresql", created.toString());
        folder = created.toString();
        port = Files.readString(created.resolve("port")).strip();
        sql("CREATE ROLE app LOGIN PASSWORD '" + PASSWORD + "'");
        Files.writeString(
                created.resolve("data/pg_hba.conf"),
                "host all app 127.0.0.1/32 scram-sha-256\nhost all test 127.0.0.1/32 trust\n");
        database("restart", folder);
    }

    @AfterAll
    static void stopDatabase() throws Exception {
        if (!folder.isEmpty()) {
            database("stop", folder);
        }
    }

    /** Runs the script. The descendants of {@link CliPrograms} would end with the first test. */
    private static void database(String... args) throws Exception {
        List<String> command = new ArrayList<>(List.of(SCRIPT));
        command.addAll(List.of(args));
        Program.Result script = Program.of(command).mergeErr().run();
        assumeTrue(script.status() != MISSING_PROGRAMS, "skipped: " + script.out());
        assertThat(script.status()).as(script.out()).isZero();
    }

    private static void sql(String sql) throws SQLException {
        try (Connection connection =
                        DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=test");
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static String url(String login, String schema) {
        return "postgresql://" + login + "@127.0.0.1:" + port + "/postgres?schema=" + schema;
    }

    /** Installs a schema, and returns its URL with the password. */
    private static String install(String schema, String... options) throws Exception {
        List<String> args = new ArrayList<>(List.of("schema", "--schema", schema));
        args.addAll(List.of(options));
        InProcessCli printed = InProcessCli.start(new BackendClientFactory(), args.toArray(String[]::new));
        assertThat(printed.status()).as(printed.err()).isZero();
        sql(new String(printed.bytes(), UTF_8));
        return url("app:" + PASSWORD, schema);
    }

    private static InProcessCli start(String url, String line) {
        List<String> args = new ArrayList<>(List.of(line.split(" ", -1)));
        args.addAll(args.contains("--") ? args.indexOf("--") : args.size(), List.of("--url", url));
        return InProcessCli.start(
                new BackendClientFactory(), Map.of("CLAVIGER_CONNECT_TIMEOUT", "60s"), args.toArray(String[]::new));
    }

    /** Runs a command, and returns all that it has printed. */
    private static String run(int status, String url, String line) throws Exception {
        InProcessCli run = start(url, line);
        int actual = run.status();
        String printed = run.out() + run.err();
        assertThat(actual).as(printed).isEqualTo(status);
        assertThat(printed).doesNotContain(PASSWORD);
        return printed;
    }

    @Test
    void O25_aDatabaseHasNotifications() throws Exception {
        String url = install("notified", "--grant", "app");
        NotifiedHosts hosts = new NotifiedHosts(
                new BackendClientFactory(), Map.of("CLAVIGER_URL", url, "CLAVIGER_CONNECT_TIMEOUT", "60s"), home);
        hosts.assertOneMessageForEachChange("backup");
        hosts.assertFailedAttemptsAreKept("sync");
        hosts.assertFailedAttemptsAreForgotten("sync");
    }

    @Test
    void aHolderIsShownAndRevoked() throws Exception {
        String url = install("shown", "--grant-admin", "app");
        InProcessCli hold = start(url, "hold --label billing nightly");
        await("it holds the lock").until(() -> !hold.out().isEmpty() || !hold.running());
        assertThat(run(0, url, "ls")).contains("nightly", "billing");
        assertThat(run(0, url, "show nightly")).contains("billing");
        assertThat(run(0, url, "sessions")).contains("billing");
        assertThat(run(0, url, "why nightly")).contains("billing has held nightly", url("app", "shown"));
        assertThat(run(123, url, "run --no-wait nightly -- true")).contains("billing");
        assertThat(run(0, url, "status"))
                .contains("PostgreSQL", "shown", "1 in use")
                .doesNotContain("heap", "server");
        assertThat(run(0, url, "status --json")).contains("paused").doesNotContain("heap");
        run(0, url, "unlock --all nightly");
        assertThat(hold.status()).isEqualTo(122);
        assertThat(run(0, url, "why nightly")).isEqualTo("nightly is free\n");
    }

    @Test
    void anAdministratorCanUnlockInSqlAsTheFirstCallAfterARestart() throws Exception {
        install("restarted", "--grant-admin", "app");
        sql("UPDATE restarted.setting SET started = '2001-01-01'");
        assertThatCode(() -> sql("SET ROLE app; SELECT restarted.unlock('nightly')"))
                .doesNotThrowAnyException();
    }

    @Test
    void recordsAndOneTimeJobsWorkWithEachScheme() throws Exception {
        String url = install("kept", "--grant", "app");
        run(0, url, "kv put colour blue");
        String jdbc = "jdbc:postgresql://127.0.0.1:" + port + "/postgres?schema=kept&user=app&password=" + PASSWORD;
        assertThat(run(0, jdbc, "kv get colour")).contains("blue");
        run(0, url.replace("postgresql:", "postgres:"), "run --once v7 migrate -- true");
        run(0, url, "run --once v7 migrate -- false");
        assertThat(run(0, url, "once ls")).contains("migrate", "succeeded");
        run(0, url, "once forget migrate v7");
        run(0, url, "run --one-of a,b --grace 60s pool -- true");
    }

    @Test
    void doctorNamesEachFaultOfTheSetUp() throws Exception {
        assertThat(run(1, url("app:x" + PASSWORD, "checked"), "doctor")).contains("password", "PGPASSWORD");
        String url = url("app:" + PASSWORD, "checked");
        assertThat(run(1, url, "doctor")).contains("not installed", "claviger schema --schema");
        install("checked");
        assertThat(run(1, url, "doctor")).contains("permission denied", "GRANT");
        install("checked", "--grant", "app");
        assertThat(run(1, url, "doctor"))
                .contains("It is a primary", "A lock was granted", "without fsync")
                .doesNotContain("To upgrade");
        sql("CREATE OR REPLACE FUNCTION checked.schema_version(OUT version int, OUT oldest_client int) LANGUAGE sql"
                + " SECURITY DEFINER AS 'SELECT 2, oldest_client FROM checked.setting'");
        assertThat(run(1, url, "doctor")).contains("schema 2", "To upgrade");
        sql("UPDATE checked.setting SET oldest_client = 99");
        assertThat(run(125, url, "ls")).contains("newer", "Upgrade");
    }

    @Test
    void thePauseAfterAFailOverIsExplainedAndAwaited() throws Exception {
        String url = install("paused", "--grant", "app");
        run(0, url, "kv put colour blue");
        run(0, url, "run --once v7 migrate -- true");
        sql("UPDATE paused.setting SET paused_until = now() + '1 h'");
        assertThat(run(0, url, "once ls")).contains("migrate");
        assertThat(run(0, url, "kv get colour")).contains("blue");
        assertThat(run(0, url, "kv list")).contains("colour");
        InProcessCli waiting = start(url, "hold --connect-timeout 2s nightly");
        assertThat(run(0, url, "why --connect-timeout 4s nightly")).contains("cannot be granted yet: the locks pause");
        assertThat(run(125, url, "run --no-wait --connect-timeout 3s nightly -- true"))
                .contains("failover");
        assertThat(waiting.running()).as(waiting.err()).isTrue();
        sql("UPDATE paused.setting SET paused_until = NULL");
        await("it holds the lock").until(() -> !waiting.out().isEmpty() || !waiting.running());
        assertThat(run(0, url, "ls")).contains("nightly");
        waiting.signal(Signals.Kind.TERM);
        waiting.status();
    }

    @Test
    void aJobUsesThePasswordFileOfItsCaller() throws Exception {
        install("nested", "--grant", "app");
        Path file = Files.writeString(home.resolve("pass word&1"), PASSWORD + "\n");
        List<String> args = new ArrayList<>(List.of("run", "--url", url("app", "nested")));
        args.addAll(List.of("--password-file", file.toString(), "outer", "--"));
        args.addAll(CliPrograms.command("claviger", "ls"));
        Program.Result result = CliPrograms.start(
                        "claviger", Map.of("CLAVIGER_CONNECT_TIMEOUT", "60s"), args.toArray(String[]::new))
                .await();
        assertThat(result.err()).isEmpty();
        assertThat(result.out()).contains("outer");
    }

    @Test
    void thePasswordComesFromTheSourcesOfPsql() throws Exception {
        install("sources", "--grant", "app");
        String[] ls = {"why", "x", "--connect-timeout", "60s", "--url", url("app", "sources")};
        Program.Result free = new Program.Result(0, "x is free\n", "");
        assertThat(CliPrograms.start("claviger", Map.of("PGPASSWORD", PASSWORD), ls)
                        .await())
                .isEqualTo(free);
        Files.writeString(home.resolve(".pgpass"), "127.0.0.1:" + port + ":*:app:" + PASSWORD + "\n");
        assertThat(CliPrograms.start("claviger", Map.of("HOME", home.toString()), ls)
                        .await())
                .isEqualTo(free);
    }
}

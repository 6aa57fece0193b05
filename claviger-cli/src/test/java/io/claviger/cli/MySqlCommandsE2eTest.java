package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.process.Signals;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.TestMySql;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands on a MariaDB with a certificate. The users {@code app} and {@code secure} need a password, and the second TLS. */
@Tag("full")
@SuppressWarnings("NullAway.Init") // startDatabase sets the fields.
class MySqlCommandsE2eTest {
    private static final String PASSWORD = "s3cret";
    private static final Map<String, String> PATIENT = Map.of("CLAVIGER_CONNECT_TIMEOUT", "60s");

    private static TestPki pki;
    private static TestMySql server;

    @TempDir
    private Path home;

    @BeforeAll
    static void startDatabase(@TempDir Path folder) throws Exception {
        pki = new TestPki(folder);
        pki.serve(pki.issue("localhost", settings -> settings.addSanDnsName("localhost")));
        server = TestMySql.start(
                "mariadb", Map.of("SERVER_OPTIONS", "--ssl-cert=" + pki.certificate() + " --ssl-key=" + pki.key()));
        server.sql(
                "mysql",
                "CREATE USER app IDENTIFIED BY '" + PASSWORD + "'; CREATE USER secure@'127.0.0.1' IDENTIFIED BY '"
                        + PASSWORD + "' REQUIRE SSL; SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    }

    @AfterAll
    static void stopDatabase() {
        if (server != null) {
            server.close();
        }
    }

    private static String schema(String... options) throws Exception {
        List<String> args = new ArrayList<>(List.of("schema", "--mysql"));
        args.addAll(List.of(options));
        InProcessCli printed = InProcessCli.start(new BackendClientFactory(), args.toArray(String[]::new));
        assertThat(printed.status()).as(printed.err()).isZero();
        return new String(printed.bytes(), UTF_8);
    }

    /** Creates a database with the tables, and returns its name. */
    private static String install() throws Exception {
        return server.newDatabase(schema("--grant", "app,secure@127.0.0.1"));
    }

    private static String url(String login, String database) {
        return server.url(database).replace("root@", login + "@");
    }

    private static String url(String database) {
        return url("app:" + PASSWORD, database);
    }

    private static InProcessCli start(Map<String, String> environment, String url, String line) {
        List<String> args = new ArrayList<>(List.of(line.split(" ", -1)));
        args.addAll(args.contains("--") ? args.indexOf("--") : args.size(), List.of("--url", url));
        return InProcessCli.start(new BackendClientFactory(), environment, args.toArray(String[]::new));
    }

    /** Runs a command, and returns all that it has printed. */
    private static String run(int status, String url, String line) throws Exception {
        InProcessCli run = start(PATIENT, url, line);
        int actual = run.status();
        String printed = run.out() + run.err();
        assertThat(actual).as(printed).isEqualTo(status);
        assertThat(printed).doesNotContain(PASSWORD);
        return printed;
    }

    /** Runs the program of the distribution, whose class path has no driver. */
    private static Program.Result program(Map<String, String> environment, String... args) {
        return CliPrograms.isolated(CliPrograms.command("claviger", args))
                .environment(PATIENT)
                .environment(environment)
                .run();
    }

    @Test
    void aGrantCreatesNoAccountWithoutAPassword() throws Exception {
        String script = "SET sql_mode = '';\n" + schema("--grant", "unknown");
        assertThatThrownBy(() -> server.newDatabase(script)).hasMessageContaining("ERROR 1133");
        assertThat(server.sql("mysql", "SELECT COUNT(*) FROM user WHERE user = 'unknown'"))
                .isEqualTo("0");
    }

    @Test
    void M5_aHolderIsShownAndRevoked() throws Exception {
        String database = install();
        String url = url(database);
        assertThat(run(0, url, "sessions")).contains("no client holds a lock");
        InProcessCli hold = start(PATIENT, url, "hold --label billing --session-ttl 6s nightly");
        hold.awaitOut("held nightly");
        InProcessCli watch = start(PATIENT, url, "watch --until free nightly");
        watch.awaitOut("billing");
        assertThat(run(0, url, "ls")).contains("nightly", "billing");
        assertThat(run(0, url, "show nightly")).contains("billing");
        assertThat(run(0, url, "sessions")).contains("billing");
        assertThat(run(0, url, "why nightly")).contains("billing has held nightly", url("app", database));
        assertThat(run(123, url, "run --no-wait nightly -- true")).contains("billing");
        assertThat(run(0, url, "status")).contains("MariaDB", "1 in use").doesNotContain("heap", "server");
        assertThat(run(0, url, "status --json")).contains("\"paused\":false", "\"schema\":null");
        assertThat(run(0, url, "top --once --interval 100ms"))
                .contains(url("app", database), "billing")
                .doesNotContain("heap", "grants/s");
        assertThat(run(0, url, "unlock --all --wait 1m nightly")).contains("It is free now");
        assertThat(hold.status()).isEqualTo(122);
        assertThat(hold.err()).contains("an administrator revoked it");
        assertThat(watch.status()).isZero();
        assertThat(run(0, url, "why nightly")).isEqualTo("nightly is free\n");
    }

    @Test
    void recordsJobsPoolsAndLimitsWorkWithEachScheme() throws Exception {
        String database = install();
        String url = url(database);
        run(0, url, "kv put colour blue");
        String jdbc = server.jdbcUrl("mariadb", database).replace("root", "app&password=" + PASSWORD);
        assertThat(run(0, jdbc, "kv get colour")).contains("blue");
        run(0, url.replace("mysql:", "mariadb:"), "run --once v7 migrate -- true");
        run(0, url, "run --once v7 migrate -- false");
        assertThat(run(0, url, "once ls")).contains("migrate", "succeeded");
        run(0, url, "once forget migrate v7");
        run(0, url, "run --one-of a,b pool -- true");
        run(0, url, "run --limit 3 exports -- true");
        assertThat(server.sql(database, "SELECT pause_seconds FROM claviger_control"))
                .as("the default session does not lengthen the pause")
                .isEqualTo("30");
    }

    @Test
    void O25_scheduledJobsHaveNotifications() throws Exception {
        NotifiedHosts hosts = new NotifiedHosts(
                new BackendClientFactory(),
                Map.of("CLAVIGER_URL", url(install()), "CLAVIGER_CONNECT_TIMEOUT", "60s"),
                home);
        hosts.assertOneMessageForEachChange("backup");
        hosts.assertFailedAttemptsAreKept("sync");
        hosts.assertFailedAttemptsAreForgotten("sync");
    }

    @Test
    void benchNamesTheDatabase() throws Exception {
        String database = install();
        InProcessCli bench = start(PATIENT, url(database), "bench --threads 2");
        bench.awaitOut("each line measures");
        bench.signal(Signals.Kind.TERM);
        assertThat(bench.status()).as(bench.err()).isEqualTo(Signals.Kind.TERM.status());
        assertThat(bench.out()).contains("database " + url("app", database), "MariaDB", "on this machine");
    }

    @Test
    void doctorNamesEachFaultOfTheSetUp() throws Exception {
        String database = server.newDatabase("GRANT SELECT ON * TO app");
        String url = url(database);
        assertThat(run(1, url("app:x" + PASSWORD, database), "doctor")).contains("Access denied", "password");
        assertThat(run(1, url, "doctor")).contains("not installed", "claviger schema --mysql");
        server.sql(database, schema());
        assertThat(run(1, url, "doctor")).contains("command denied", "--grant");
        server.sql(database, schema("--grant", "app"));
        assertThat(run(0, url, "doctor")).contains("MariaDB", "may read and write", "A lock was granted");
        server.sql(database, "ALTER TABLE claviger_control ENGINE=Aria");
        assertThat(run(1, url, "doctor")).contains("ENGINE=InnoDB");
    }

    @Test
    void M3_thePauseAfterARestoreIsExplainedAndAwaited() throws Exception {
        String database = install();
        String url = url(database);
        run(0, url, "run --once v7 migrate -- true");
        server.sql(
                database, "SET autocommit = 0; UPDATE claviger_control SET pause_seconds = 3600;" + schema("--pause"));
        InProcessCli waiting =
                start(Map.of("CI", "true", "CLAVIGER_CONNECT_TIMEOUT", "60s"), url, "run --once v8 migrate -- true");
        assertThat(run(0, url, "once ls")).contains("migrate");
        assertThat(run(0, url, "why nightly")).contains("cannot be granted yet: the locks pause");
        assertThat(run(0, url, "status")).containsPattern("problem +the locks pause");
        assertThat(run(1, url, "doctor")).contains("the locks pause");
        assertThat(run(125, url, "run --wait 1s nightly -- true")).contains("the locks pause");
        await("it explains its wait").until(() -> !waiting.err().isEmpty());
        server.sql(database, "UPDATE claviger_control SET paused_until = 0");
        assertThat(waiting.status()).as(waiting.err()).isZero();
        assertThat(waiting.err())
                .contains("waiting, because the database pauses")
                .hasLineCount(1);
    }

    @Test
    void M3_aJobFromCronOutlastsThePauseInSilence_unlessItHasALimit() throws Exception {
        String database = install();
        String url = url(database) + "?connect-timeout=3s";
        server.sql(database, "UPDATE claviger_control SET pause_seconds = 3600, server_id = 77");
        List<InProcessCli> jobs = Stream.of(
                        "--no-wait a", "--skip --at-least 1h b", "--skip --once-per day c", "--no-wait --one-of x,y d")
                .map(options -> start(Map.of(), url, "run " + options + " -- false"))
                .toList();
        for (String limited : List.of("run --wait 0 e -- true", "hold --no-wait e")) {
            InProcessCli call = start(Map.of(), url, limited);
            assertThat(call.status()).isEqualTo(125);
            assertThat(call.err()).contains("the locks pause");
        }
        server.sql(database, "UPDATE claviger_control SET paused_until = 0");
        for (InProcessCli job : jobs) {
            assertThat(job.status()).as(job.err()).isEqualTo(1);
            assertThat(job.err()).doesNotContain("pause");
        }
    }

    @Test
    void aUrlFromSpringKeepsItsTls() throws Exception {
        String place = "//localhost:" + server.port() + "/" + install() + "?serverTimezone=UTC&password=" + PASSWORD;
        assertThat(run(125, "jdbc:mysql:" + place, "ls")).contains("add the option user=NAME");
        String url = "jdbc:mysql:" + place + "&user=secure";
        run(0, url, "run x -- true");
        assertThat(run(125, url + "&useSSL=false", "ls")).contains("Access denied");
        assertThat(run(125, url + "&verifyServerCertificate=true", "ls")).contains("not trusted");
        String trusting = url + "&sslMode=VERIFY_IDENTITY&tlsVersions=TLSv1.3&trustCertificateKeyStoreUrl=file:"
                + pki.trustStore();
        assertThat(program(Map.of(), "why", "x", "--url", trusting))
                .isEqualTo(new Program.Result(0, "x is free\n", ""));
        assertThat(run(125, trusting.replace("localhost", "127.0.0.1"), "ls")).contains("another host");

        Program.Result plain = program(Map.of(), "ls", "--url", "jdbc:mariadb:" + place + "&user=app&requireSSL=true");
        assertThat(plain.status()).isEqualTo(2);
        assertThat(plain.err()).containsOnlyOnce("would ignore what the URL says about TLS in: requireSSL");
    }

    @Test
    void doctorMentionsTheCostOfAQueue() throws Exception {
        String url = url(install());
        try (LockClient client = LockClient.connect(url + "?connect-timeout=60s")) {
            for (int instances = 0; instances < 3; instances++) {
                var unused = client.lock("leader").acquireAsync();
            }
            assertThat(client.lock("leader").tryAcquire()).isEmpty();
            assertThat(run(0, url, "doctor")).contains("'leader' has 2 waiters", "binary log", "session-ttl");
        }
    }

    @Test
    void aJobUsesTlsAndThePasswordFileOfItsCaller() throws Exception {
        String plain = url("secure", install()).replace("127.0.0.1", "localhost");
        Files.copy(
                pki.authority(),
                Files.createDirectories(home.resolve(".config/claviger")).resolve("db.pem"));
        Path file = Files.writeString(home.resolve("pass word&1"), PASSWORD + "\n");
        Files.writeString(
                home.resolve(".config/claviger/client.yaml"),
                "url: " + plain + "?ssl-mode=VERIFY_IDENTITY&ssl-ca=db.pem\n");
        List<String> args = new ArrayList<>(List.of("run", "--password-file", file.toString(), "outer", "--"));
        args.addAll(CliPrograms.command("claviger", "ls"));
        Program.Result result = program(Map.of("HOME", home.toString()), args.toArray(String[]::new));
        assertThat(result.err()).isEmpty();
        assertThat(result.out()).contains("outer");

        String withPassword = plain.replace("@", ":" + PASSWORD + "@");
        assertThat(run(125, withPassword + "?ssl-mode=VERIFY_IDENTITY", "ls")).contains("not trusted");
        assertThat(run(125, withPassword + "?ssl-mode=DISABLED", "ls")).contains("Access denied");
        run(
                0,
                "jdbc:mariadb://" + plain.split("@", -1)[1] + "?user=secure&password=" + PASSWORD
                        + "&sslMode=verify-full&serverSslCert=" + pki.authority(),
                "ls");
    }

    @Test
    void thePasswordComesFromAVariable_andTheDriverPrintsNothing() throws Exception {
        String[] why = {"why", "x", "--url", url("app", install())};
        assertThat(program(Map.of("MYSQL_PWD", PASSWORD), why)).isEqualTo(new Program.Result(0, "x is free\n", ""));
        Program.Result refused = program(Map.of("CLAVIGER_LOCK", "outer"), why);
        assertThat(refused.out()).isEmpty();
        assertThat(refused.err())
                .contains("Access denied", "Set CLAVIGER_PASSWORD_FILE")
                .hasLineCount(1);
    }

    @Test
    void withoutTheDriverOnlyItsUrlsFail() throws Exception {
        Path lib = Path.of(System.getProperty("claviger.distribution"), "lib");
        assertThat(lib.resolve("mariadb/LICENSE")).content().contains("LESSER GENERAL PUBLIC LICENSE");
        assertThat(lib.resolve("mariadb/README")).content().containsPattern("Connector/J \\d");
        assertThat(lib.resolve("mariadb/mariadb-java-client.jar"))
                .hasSameBinaryContentAs(Path.of(Class.forName("org.mariadb.jdbc.Driver")
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .toURI()));
        String copy = "mkdir bin lib && cp \"$0\"/../bin/claviger bin && ln -s \"$0\"/*.jar lib";
        assertThat(Program.of("sh", "-c", "cd \"$1\" && " + copy, lib.toString(), home.toString())
                        .run()
                        .status())
                .isZero();
        String launcher = home.resolve("bin/claviger").toString();

        Program.Result refused = CliPrograms.isolated(List.of(launcher, "ls", "--url", url("none")))
                .run();
        assertThat(refused.status()).isEqualTo(2);
        assertThat(refused.err())
                .contains("lib/mariadb/mariadb-java-client.jar is missing", "install Claviger again")
                .doesNotContain(PASSWORD)
                .hasLineCount(1);

        String classes = home.resolve("classes").toString();
        Program.Result other = CliPrograms.isolated(List.of(
                        launcher, "hold", "x", "--url=127.0.0.1:" + FreePorts.next(), "--connect-timeout=100ms"))
                .environment(Map.of("CLAVIGER_JAVA_OPTS", "-Xlog:class+load:file=" + classes))
                .run();
        assertThat(other.status()).as(other.err()).isEqualTo(125);
        assertThat(Files.readAllLines(Path.of(classes)))
                .isNotEmpty()
                .noneMatch(line -> line.matches("(?i).*\\] \\S*(mysql|mariadb).*"));
    }
}

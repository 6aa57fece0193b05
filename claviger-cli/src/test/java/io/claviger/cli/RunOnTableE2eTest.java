package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.command.GraceErrorMessages;
import io.claviger.fixtures.Program;
import io.claviger.testkit.DynamoEmulator;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.UnknownHost;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code claviger run} and {@code hold} on a table of an emulated DynamoDB. */
@Tag("full")
class RunOnTableE2eTest {
    private static final AtomicInteger TABLES = new AtomicInteger();

    private final String table = "run-" + TABLES.incrementAndGet();

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @BeforeEach
    void makeTable() throws Exception {
        assertThat(InProcessCli.start(new BackendClientFactory(), DynamoTestSettings.here(), "table", "create", table)
                        .status())
                .isZero();
    }

    private InProcessCli here(String url, String... args) throws Exception {
        InProcessCli run = InProcessCli.start(
                new BackendClientFactory(),
                Map.of("CLAVIGER_URL", url, "CLAVIGER_CONNECT_TIMEOUT", DynamoTestSettings.CONNECT_TIMEOUT),
                args);
        run.status();
        return run;
    }

    private static void assertRefused(InProcessCli run, int status, String line) throws Exception {
        assertThat(run.err()).isEqualTo(line + "\n");
        assertThat(run.status()).isEqualTo(status);
        assertThat(run.out()).isEmpty();
    }

    @Test
    void twoRunsExcludeEachOther_andTokensGrow_byProcessesOfTheirOwn() throws Exception {
        Map<String, String> environment = new HashMap<>(DynamoTestSettings.environment());
        environment.put("CLAVIGER_URL", "dynamodb:" + table);
        Path up = directory.resolve("up");
        Path go = directory.resolve("go");
        String script =
                "echo $CLAVIGER_LOCK $CLAVIGER_TOKEN; touch " + up + "; until [ -e " + go + " ]; do sleep 0.05; done";
        try (Program first = CliPrograms.start("claviger", environment, "run", "n", "--", "sh", "-c", script)) {
            await("the first runs").until(() -> Files.exists(up));
            String taken = "n is taken: sh on \\S+ \\(pid \\d+\\)";
            assertNotGranted(taken, "--no-wait", "n");
            assertNotGranted(taken.replace("taken", "still taken after 300ms"), "--wait=300ms", "n");
            assertNotGranted(taken, "--no-wait", "m", "n");
            Files.createFile(go);
            Program.Result one = first.await();
            Program.Result two = CliPrograms.start(
                            "claviger", environment, "run", "n", "--", "sh", "-c", "echo n $CLAVIGER_TOKEN; exit 7")
                    .await();
            assertThat(one.err() + two.err()).isEmpty();
            assertThat(one.status()).isZero();
            assertThat(two.status()).isEqualTo(7);
            assertThat(token(two)).isGreaterThan(token(one));
        }
    }

    private void assertNotGranted(String line, String... words) throws Exception {
        List<String> all = new ArrayList<>(List.of("run"));
        all.addAll(List.of(words));
        all.addAll(List.of("--", "true"));
        InProcessCli run = here(DynamoTestSettings.url(table), all.toArray(String[]::new));
        assertThat(run.status()).isEqualTo(123);
        assertThat(run.err()).matches("claviger run: " + line + "\n");
    }

    private static long token(Program.Result run) {
        assertThat(run.out()).matches("n \\d+\n");
        return Long.parseLong(run.out().strip().substring(2));
    }

    @Test
    void hold_releasesAfterASignal() throws Exception {
        InProcessCli hold = InProcessCli.start(
                new BackendClientFactory(), Map.of("CLAVIGER_URL", DynamoTestSettings.url(table)), "hold", "n");
        await("it holds").until(() -> hold.out().startsWith("held n token "));
        hold.signal(io.claviger.cli.process.Signals.Kind.TERM);
        assertThat(hold.status()).isZero();
        assertThat(here(DynamoTestSettings.url(table), "run", "--no-wait", "n", "--", "true")
                        .status())
                .isZero();
    }

    @Test
    void aJobRunsThoughTheTableAnswersOnlyAfterEightSeconds() throws Exception {
        try (FaultProxy proxy = proxy()) {
            proxy.hold(FaultProxy.Direction.TO_CLIENT);
            InProcessCli run = InProcessCli.start(
                    new BackendClientFactory(), Map.of("CLAVIGER_URL", url(proxy)), "run", "n", "--", "true");
            Thread.sleep(8_000);
            proxy.heal();
            assertThat(run.status()).as(run.err()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHolderWhoseTableIsDeletedIsWarned_andItsLossNamesTheCause(boolean runs) throws Exception {
        Map<String, String> environment = new HashMap<>(DynamoTestSettings.environment());
        environment.put("CLAVIGER_URL", "dynamodb:" + table + "?lease=15s");
        String[] words = runs
                ? new String[] {"run", "--grace", "1s", "n", "--", "sh", "-c", "echo held; exec sleep 600"}
                : new String[] {"hold", "n"};
        try (Program holder = CliPrograms.start("claviger", environment, words)) {
            holder.awaitOut("held");
            assertThat(InProcessCli.start(
                                    new BackendClientFactory(),
                                    DynamoTestSettings.here(),
                                    "table",
                                    "delete",
                                    "--yes",
                                    table)
                            .status())
                    .isZero();

            Program.Result result = holder.await();

            assertThat(result.status()).isEqualTo(122);
            assertThat(result.err().lines().limit(2))
                    .hasSize(2)
                    .allMatch(line -> line.contains("there is no table '" + table + "'"))
                    .first()
                    .asString()
                    .contains("WARNING: the lease on 'n' cannot be renewed");
        }
    }

    private static FaultProxy proxy() {
        URI endpoint = DynamoEmulator.endpoint();
        return FaultProxy.to(new InetSocketAddress(endpoint.getHost(), endpoint.getPort()));
    }

    private String url(FaultProxy proxy) {
        return "dynamodb:" + table + "?region=" + DynamoTestSettings.REGION + "&endpoint=http://127.0.0.1:"
                + proxy.address().getPort();
    }

    @Test
    void aJobSurvivesATableThatDoesNotAnswerForTenSeconds() throws Exception {
        try (FaultProxy proxy = proxy()) {
            Path up = directory.resolve("up");
            InProcessCli run = InProcessCli.start(
                    new BackendClientFactory(),
                    Map.of("CLAVIGER_URL", url(proxy), "CLAVIGER_CONNECT_TIMEOUT", DynamoTestSettings.CONNECT_TIMEOUT),
                    "run",
                    "n",
                    "--",
                    "sh",
                    "-c",
                    "touch " + up + "; sleep 18");
            await("it runs").until(() -> Files.exists(up));
            // The pause begins when the first renewal is almost due.
            Thread.sleep(6_000);
            proxy.hold(FaultProxy.Direction.TO_SERVER);
            Thread.sleep(10_000);
            proxy.heal();
            assertThat(run.status()).as(run.err()).isZero();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--session-ttl=30s | --session-ttl is only for a server, not for a DynamoDB table. Use --lease",
                "--session-ttl=5s | --session-ttl is only for a server, not for a DynamoDB table. Use --lease",
                "--tls | --tls is only for a server, not for a DynamoDB table",
                "--password=x | --password is only for a server, not for a DynamoDB table",
                "--connect-timeout=1h | --connect-timeout is invalid: the connect timeout of a table is from 100 ms to 5 min, but this is 1 h",
            })
    void optionsOfServers_areRefused(String option, String line) throws Exception {
        assertRefused(
                here(DynamoTestSettings.url(table), "run", option, "n", "--", "true"),
                2,
                "claviger run: " + line.strip());
    }

    @Test
    void graceThatIsNotShorterThanTheLease_isRefused_andALongOneMakesTheLeaseLonger() throws Exception {
        assertRefused(
                here(DynamoTestSettings.url(table) + "&lease=4s", "run", "n", "--", "true"),
                2,
                "claviger run: --grace 5s is too long for the lease of 4s" + GraceErrorMessages.LEASE);
        assertThat(here(DynamoTestSettings.url(table), "run", "--grace=30s", "n", "--", "true")
                        .status())
                .isZero();
        assertThat(here(DynamoTestSettings.url(table) + "&lease=4s", "run", "--lease=20s", "n", "--", "true")
                        .status())
                .isZero();
    }

    @Test
    void wrongPlaces_areOneLine() throws Exception {
        assertRefused(
                here(DynamoTestSettings.url("absent"), "run", "n", "--", "true"),
                125,
                "claviger run: there is no table 'absent'; create it (claviger table create), or see whether region and "
                        + "endpoint are right");
        ForeignTables.create(table + "-foreign");
        assertRefused(
                here(DynamoTestSettings.url(table + "-foreign"), "hold", "n"),
                125,
                "claviger hold: the table '" + table
                        + "-foreign' has the key pk (S), but locks in the layout native need "
                        + "the key lockKey (S). Create a table for the locks with: claviger table create NAME");
        var nowhere = here(
                "dynamodb:" + table + "?endpoint=http://" + UnknownHost.NAME + "&region=eu-west-1",
                "run",
                "n",
                "--",
                "true");
        assertThat(nowhere.status()).isEqualTo(125);
        assertThat(nowhere.err())
                .startsWith("claviger run: no response from the table '" + table + "': ")
                // On a busy machine, the time may be over before the host name is looked up.
                .containsAnyOf("there is no host of the name " + UnknownHost.NAME, "finding its host may take too long")
                .hasLineCount(1);
        assertThat(here("dynamodb:" + table + "?zone=1", "run", "n", "--", "true")
                        .err())
                .startsWith("claviger run: --url 'dynamodb:" + table
                        + "?zone=1' is not a valid URL: 'zone' is no option of a table; there are region,")
                .hasLineCount(1);
    }

    @ParameterizedTest
    @CsvSource({
        "ls,?layout=lynk",
        "sessions,''",
        "status,''",
        "why n,?layout=dynalock",
        "show n,?layout=lynk",
        "unlock n --all,?layout=dynalock",
        "bench,''"
    })
    void commandsThatNeedAServer_saySo(String words, String options) throws Exception {
        String command = words.split(" ", 2)[0];
        assertRefused(
                here("dynamodb:" + table + options, words.split(" ", -1)),
                2,
                "claviger " + command + ": --url 'dynamodb:" + table + options + "' is a DynamoDB table, but claviger "
                        + command
                        + " needs a server. To inspect or delete a lock in a table, see dynamodb.md in the manual (environment variable CLAVIGER_URL)");
    }

    @Test
    void theDefaultRegionOfOtherTools_isTaken() throws Exception {
        Map<String, String> environment = new HashMap<>(DynamoTestSettings.environment());
        environment.put("AWS_REGION", "");
        environment.put("AWS_DEFAULT_REGION", DynamoTestSettings.REGION);
        Program.Result run = CliPrograms.start(
                        "claviger", environment, "run", "--url", "dynamodb:" + table, "default", "--", "true")
                .await();
        assertThat(run).isEqualTo(new Program.Result(0, "", ""));
    }

    @Test
    void withoutRegionOrCredentials_itIsOneLine() throws Exception {
        Map<String, String> environment = new HashMap<>(DynamoTestSettings.withoutAws());
        Program.Result noRegion = CliPrograms.start(
                        "claviger", environment, "run", "--url", "dynamodb:" + table, "n", "--", "true")
                .await();
        assertThat(noRegion)
                .isEqualTo(new Program.Result(
                        125,
                        "",
                        "claviger run: no AWS region: set AWS_REGION, name a profile that has one, or give it: "
                                + "dynamodb:TABLE?region=… or, to 'claviger table', --region\n"));
        environment.put("AWS_REGION", DynamoTestSettings.REGION);
        Program.Result noCredentials = CliPrograms.start(
                        "claviger", environment, "run", "--url", "dynamodb:" + table, "n", "--", "true")
                .await();
        assertThat(noCredentials)
                .isEqualTo(new Program.Result(
                        125,
                        "",
                        "claviger run: no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, name a profile, or "
                                + "give this machine a role\n"));
    }

    @Test
    void aMetadataServiceThatDoesNotAnswer_isNotWaitedForBeyondTheLimit() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Map<String, String> environment = new HashMap<>(DynamoTestSettings.withoutAws());
            environment.put("AWS_EC2_METADATA_DISABLED", "false");
            environment.put("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:" + silent.getLocalPort());
            // The SDK would wait a minute for each request to this service.
            environment.put("AWS_METADATA_SERVICE_TIMEOUT", "60");
            Program.Result run = CliPrograms.start(
                            "claviger",
                            environment,
                            "run",
                            "--connect-timeout=500ms",
                            "--url",
                            "dynamodb:" + table,
                            "n",
                            "--",
                            "true")
                    .await();
            assertThat(run.status()).isEqualTo(125);
            assertThat(run.err()).startsWith("claviger run: no AWS region").hasLineCount(1);
        }
    }
}

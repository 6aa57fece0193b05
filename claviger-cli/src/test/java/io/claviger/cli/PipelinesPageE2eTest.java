package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.Durations;
import io.claviger.server.security.Security;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Runs the shell lines of {@code docs/pipelines.md} against a server with the CA and the password of
 * {@code docs/server.md}. The test plays a runner with a single slot that never cleans its directory, and a script
 * plays the programs under the locks.
 */
@Tag("full")
class PipelinesPageE2eTest {
    /** Works until the test deletes its file. */
    private static final String TOOL = """
            #!/bin/sh
            trap 'rm "$HOME/working"; : >"$HOME/signalled"; exit 1' INT TERM
            : >"$HOME/working"
            while [ -e "$HOME/working" ]; do sleep 0.05; done
            """;

    private static final String STAGING = "deploy/staging";
    private static final String SINGLE_JOB = "## GitLab";
    private static final String SEVERAL_JOBS = "### Several jobs";
    private static final Pattern WAIT = Pattern.compile("(?<=--wait )\\w+");

    /** The files of {@code claviger certs init}. The runner does not have them. */
    @TempDir
    private Path lock1;

    private TestServer server;

    /** The variables and secrets that the page asks for. */
    private String url;

    private String password;

    @TempDir
    private Path home;

    /** The names that were locked while a tool worked, for each start of one. */
    private final List<String> lockedDuringWork = new ArrayList<>();

    /** Sends the signal with which a runner cancels a step. */
    private interface Cancellation {
        void cancel(Program step);
    }

    @BeforeEach
    void startServer() throws Exception {
        InProcessCli init =
                InProcessCli.start(new BackendClientFactory(), "certs", "init", "--dir", lock1.toString(), "localhost");
        assertThat(init.status()).as(init.err()).isZero();
        server = TestServer.builder()
                .manualClock()
                .security(Security.builder()
                        .tls(lock1.resolve("server.pem"), lock1.resolve("server-key.pem"))
                        .passwordFile(lock1.resolve("password"))
                        .build())
                .start();
        url = "localhost:" + server.text().getPort();
        password = Files.readString(lock1.resolve("password")).strip();
        installTools();
    }

    private void installTools() throws IOException {
        JobLauncher.assumeLinuxWith("setsid");
        for (String tool : List.of("deploy.sh", "test.sh", "backup.sh", "terraform")) {
            assertThat(Files.writeString(home.resolve(tool), TOOL).toFile().setExecutable(true))
                    .isTrue();
        }
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static String block(String heading) throws IOException {
        return Pattern.compile("(?s)\n" + heading + "\n.*?```\\w*\n(.*?)```")
                .matcher(Files.readString(Path.of("../docs/pipelines.md")))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private static JsonObject yaml(String heading) throws IOException {
        return new Gson()
                .toJsonTree(new Load(LoadSettings.builder().build()).loadFromString(block(heading)))
                .getAsJsonObject();
    }

    @Test
    void actionlintAcceptsTheWorkflow() throws Exception {
        Program.assumeInstalled("actionlint");
        Path workflow = Files.writeString(home.resolve("deploy.yml"), block("## GitHub Actions"));

        assertThat(Program.of("actionlint", workflow.toString()).run()).isEqualTo(new Program.Result(0, "", ""));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void gitHubActions(boolean cancels) throws Exception {
        for (String job : List.of("staging", "prod")) {
            assertThat(failures(gitHubJob(job, 7, cancels, Integer.MAX_VALUE))).hasSize(cancels ? 1 : 0);
            assertFree(cancels);
        }
        assertThat(lockedDuringWork)
                .isEqualTo(cancels ? List.of(STAGING, "deploy/prod") : List.of(STAGING, STAGING, "deploy/prod"));
    }

    @Test
    void gitHub_aRunThatGaveUpReleasesNothing_andCanBeRepeated() throws Exception {
        gitHubJob("staging", 1, false, 2);

        assertThat(failures(gitHubJob("staging", 2, false, Integer.MAX_VALUE))).containsExactly(123);
        assertThat(holder()).contains("acme/shop run 1");

        server.advance(Duration.ofMinutes(15));
        assertThat(failures(gitHubJob("staging", 2, false, Integer.MAX_VALUE))).isEmpty();
        assertFree(false);
    }

    @Test
    void aRefusedAcquireIsTheOnlyFailure() throws Exception {
        password = "wrong";

        assertThat(failures(gitHubJob("staging", 1, false, Integer.MAX_VALUE))).containsExactly(125);
        assertThat(gitLabJob("lock", 1)).isEqualTo(125);
        assertThat(gitLabJob("unlock", 1)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void gitLab_aSingleJob(boolean cancels) throws Exception {
        assertThat(gitLabJob(SINGLE_JOB, "deploy", 7, cancels) != 0).isEqualTo(cancels);

        assertFree(cancels);
        assertThat(lockedDuringWork).containsExactly(STAGING);
    }

    @Test
    void gitLab_aCancelledJobReleasesTheLock() throws Exception {
        assertThat(gitLabJob("lock", 7)).isZero();
        assertThat(gitLabJob(SEVERAL_JOBS, "deploy", 7, true)).isNotZero();

        assertFree(true);
        assertThat(lockedDuringWork).containsExactly(STAGING);
    }

    @Test
    void gitLab_aSecondPipelineInTheOnlySlotLeavesTheFirstItsLock() throws Exception {
        JsonObject lock = yaml(SEVERAL_JOBS).getAsJsonObject("lock");
        assertThat(yaml(SEVERAL_JOBS).keySet()).containsExactly("lock", "deploy", "test", "unlock");
        assertThat(gitLabJob("lock", 1)).isZero();
        assertThat(home.resolve(
                        lines(lock.getAsJsonObject("artifacts"), "paths").replace("$CI_PIPELINE_ID", "1")))
                .isNotEmptyFile();
        assertThat(gitLabJob("deploy", 1)).isZero();
        server.advance(Durations.parse(
                yaml(SEVERAL_JOBS).getAsJsonObject("deploy").get("timeout").getAsString()));

        assertThat(gitLabJob("lock", 2)).isEqualTo(123);
        server.advance(Durations.parse(WAIT.matcher(lines(lock, "script"))
                .results()
                .findFirst()
                .orElseThrow()
                .group()));
        assertThat(gitLabJob("unlock", 2)).isZero();

        assertThat(holder()).endsWith("/pipelines/1");
        assertThat(gitLabJob("test", 1)).isZero();
        assertThat(gitLabJob("unlock", 1)).isZero();
        assertFree(false);
        assertThat(lockedDuringWork).containsExactly(STAGING, STAGING);
    }

    @Test
    void gitLab_aRetriedJobDoesNotWorkBesideTheNextPipeline() throws Exception {
        assertThat(List.of(gitLabJob("lock", 1), gitLabJob("unlock", 1), gitLabJob("lock", 2)))
                .containsOnly(0);

        assertThat(gitLabJob("test", 1)).isEqualTo(122);
        assertThat(gitLabJob("unlock", 1)).isZero();

        assertThat(lockedDuringWork).isEmpty();
        assertThat(holder()).endsWith("/pipelines/2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void terraform(boolean cancels) throws Exception {
        int status = step(block("## Terraform and OpenTofu"), connection(), cancels, shell -> shell.signal("INT"));

        assertThat(status != 0).isEqualTo(cancels);
        assertFree(cancels);
        assertThat(lockedDuringWork).containsExactly("tf/prod");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void systemd(boolean cancels) throws Exception {
        String unit = block("## systemd");
        String command = unit.replaceFirst("(?s).*ExecStart=([^\n]*).*", "$1").replaceAll("/usr(/local)?/bin/", "");

        // With this mode, TERM goes only to the main process.
        assertThat(unit).contains("\nKillMode=mixed\n");
        int status = step("exec " + command, connection(), cancels, main -> main.signal("TERM"));

        assertThat(status != 0).isEqualTo(cancels);
        assertFree(cancels);
        assertThat(lockedDuringWork).containsExactly("backup");
    }

    /**
     * Runs a job of the workflow, and returns the statuses of its shell steps.
     *
     * @param steps the number of shell steps after which the runner dies
     */
    private List<Integer> gitHubJob(String name, int run, boolean cancels, int steps) throws IOException {
        JsonObject workflow = yaml("## GitHub Actions");
        Map<String, String> expressions = Map.of(
                "vars.CLAVIGER_URL",
                url,
                "vars.CLAVIGER_CA",
                Files.readString(lock1.resolve("ca.pem")).strip(),
                "secrets.CLAVIGER_PASSWORD",
                password,
                "github.repository",
                "acme/shop",
                "github.run_id",
                String.valueOf(run));
        Path exported = Files.writeString(home.resolve("exported"), "");
        Map<String, String> variables = new HashMap<>(Map.of(
                "RUNNER_TEMP",
                home.toString(),
                "GITHUB_ENV",
                exported.toString(),
                "GITHUB_RUN_ID",
                String.valueOf(run)));
        workflow.getAsJsonObject("env")
                .asMap()
                .forEach((variable, value) -> variables.put(
                        variable,
                        Pattern.compile("\\$\\{\\{ (\\S+) }}")
                                .matcher(value.getAsString())
                                .replaceAll(found ->
                                        Objects.requireNonNull(expressions.get(found.group(1)), found.group()))));
        List<Integer> statuses = new ArrayList<>();
        for (JsonElement each :
                workflow.getAsJsonObject("jobs").getAsJsonObject(name).getAsJsonArray("steps")) {
            JsonObject step = each.getAsJsonObject();
            boolean always = step.has("if") && step.get("if").getAsString().equals("always()");
            if (step.has("run")
                    && statuses.size() < steps
                    && (always || failures(statuses).isEmpty())) {
                // GitHub signals only the shell of the step.
                statuses.add(step(step.get("run").getAsString(), variables, cancels, shell -> shell.signal("INT")));
                for (String line : Files.readAllLines(exported)) {
                    variables.put(line.substring(0, line.indexOf('=')), line.substring(line.indexOf('=') + 1));
                }
            }
        }
        return statuses;
    }

    private static List<Integer> failures(List<Integer> statuses) {
        return statuses.stream().filter(status -> status != 0).toList();
    }

    private int gitLabJob(String name, int pipeline) throws IOException {
        return gitLabJob(SEVERAL_JOBS, name, pipeline, false);
    }

    private int gitLabJob(String heading, String name, int pipeline, boolean cancels) throws IOException {
        JsonObject job = yaml(heading).getAsJsonObject(name);
        Map<String, String> variables = new HashMap<>(connection());
        variables.put("CI_PIPELINE_ID", String.valueOf(pipeline));
        variables.put("CI_PIPELINE_URL", "https://gitlab.example.com/acme/shop/-/pipelines/" + pipeline);
        int status = step(lines(job, "script"), variables, cancels, PipelinesPageE2eTest::terminateGroup);
        if (job.has("after_script")) {
            variables.put("CI_JOB_STATUS", cancels ? "canceled" : status == 0 ? "success" : "failed");
            assertThat(step(lines(job, "after_script"), variables, false, shell -> {}))
                    .isZero();
        }
        return status;
    }

    /** Returns the variables of the table for GitLab. One of the type File has the name of a file as its value. */
    private Map<String, String> connection() throws IOException {
        Map<String, String> variables = Map.of(
                "CLAVIGER_URL",
                url,
                "CLAVIGER_PASSWORD",
                password,
                "CLAVIGER_TLS_CA",
                lock1.resolve("ca.pem").toString());
        assertThat(GuideHosts.part("pipelines.md", SINGLE_JOB, "```")).contains(variables.keySet());
        return variables;
    }

    private static String lines(JsonObject job, String key) {
        return job.getAsJsonArray(key).asList().stream()
                .map(JsonElement::getAsString)
                .collect(Collectors.joining("\n"));
    }

    private static void terminateGroup(Program step) {
        assertThat(Program.of("bash", "-c", "kill -TERM -- -" + step.pid())
                        .run()
                        .status())
                .isZero();
    }

    /**
     * Runs a step in a process group of its own, and returns its status. Its wait for a taken lock is short.
     *
     * @param cancels whether the runner cancels the step if it starts a tool
     */
    private int step(String script, Map<String, String> variables, boolean cancels, Cancellation runner)
            throws IOException {
        Map<String, String> environment = new HashMap<>(variables);
        environment.put("HOME", home.toString());
        environment.put("PATH", home + ":" + JobLauncher.HOME.resolve("bin") + ":" + System.getenv("PATH"));
        String lines = locked().isEmpty() ? script : WAIT.matcher(script).replaceAll("50ms");
        Path working = home.resolve("working");
        // Like a runner's script, this one goes on after its lines. So bash does not replace itself unless they say so.
        try (Program step = CliPrograms.isolated(
                        List.of("setsid", "env", "--default-signal", "bash", "-ec", lines + "\nexit"))
                .environment(environment)
                .directory(home)
                .start()) {
            await("the step works or has ended")
                    .atMost(Program.TIMEOUT)
                    .until(() -> Files.exists(working) || !step.isAlive());
            boolean works = Files.exists(working);
            if (works) {
                lockedDuringWork.add(String.join(",", locked()));
                if (cancels) {
                    runner.cancel(step);
                } else {
                    Files.delete(working);
                }
            }
            Program.Result result = step.await();
            assertThat(result.err()).as(lines).doesNotContain("WARNING", "ignoring");
            return result.status();
        }
    }

    private List<RemoteAdmin.Lock> locks() {
        String files = "?ca=" + lock1.resolve("ca.pem") + "&password-file=" + lock1.resolve("password");
        try (RemoteAdmin admin = RemoteConfig.parse("claviger://" + url + files).connectAdmin()) {
            return admin.locks("", "", RemoteAdmin.MAX_PAGE).locks();
        }
    }

    private List<String> locked() {
        return locks().stream().map(RemoteAdmin.Lock::name).toList();
    }

    /** Returns the label of the only holder. */
    private String holder() {
        assertThat(locked()).containsExactly(STAGING);
        return locks().get(0).holders().get(0).label();
    }

    private void assertFree(boolean afterCancellation) throws IOException {
        assertThat(locked()).isEmpty();
        assertThat(Files.deleteIfExists(home.resolve("signalled"))).isEqualTo(afterCancellation);
    }
}

package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
 * Runs the shell lines of {@code docs/pipelines.md}, to their end and with a cancellation. The test plays the runners, and a
 * script plays the programs under the locks.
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

    private final TestServer server = TestServer.start();

    @TempDir
    private Path home;

    /** The names that were locked while a tool worked, for each start of one. */
    private final List<String> lockedDuringWork = new ArrayList<>();

    /** Sends the signal with which a runner cancels a step. */
    private interface Cancellation {
        void cancel(Program step);
    }

    @BeforeEach
    void installTools() throws IOException {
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
        return Pattern.compile("(?s)\n## " + heading + "\n.*?```\\w*\n(.*?)```")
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
        Path workflow = Files.writeString(home.resolve("deploy.yml"), block("GitHub Actions"));

        assertThat(Program.of("actionlint", workflow.toString()).run()).isEqualTo(new Program.Result(0, "", ""));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void gitHubActions(boolean cancels) throws Exception {
        for (JsonElement job :
                yaml("GitHub Actions").getAsJsonObject("jobs").asMap().values()) {
            boolean isCancelled = false;
            for (JsonElement each : job.getAsJsonObject().getAsJsonArray("steps")) {
                JsonObject step = each.getAsJsonObject();
                boolean always = step.has("if") && step.get("if").getAsString().equals("always()");
                if (step.has("run") && (always || !isCancelled)) {
                    // GitHub signals only the shell of the step.
                    isCancelled |= step(step.get("run").getAsString(), cancels, shell -> shell.signal("INT"));
                }
            }
            assertFree(cancels);
        }
        assertThat(lockedDuringWork)
                .isEqualTo(
                        cancels
                                ? List.of("deploy/staging", "deploy/prod")
                                : List.of("deploy/staging", "deploy/staging", "deploy/prod"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void gitLab(boolean cancels) throws Exception {
        for (JsonElement each : yaml("GitLab").asMap().values()) {
            JsonObject job = each.getAsJsonObject();
            boolean isCancelled = step(lines(job, "script"), cancels, PipelinesPageE2eTest::terminateGroup);
            if (job.has("after_script")) {
                String status = "CI_JOB_STATUS=" + (isCancelled ? "canceled" : "success") + "\n";
                step(status + lines(job, "after_script"), false, shell -> {});
            }
            if (isCancelled) {
                // A cancelled pipeline starts no further job.
                break;
            }
        }
        assertFree(cancels);
        assertThat(lockedDuringWork).hasSize(cancels ? 1 : 2).containsOnly("deploy/staging");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void terraform(boolean cancels) throws Exception {
        step(block("Terraform and OpenTofu"), cancels, shell -> shell.signal("INT"));

        assertFree(cancels);
        assertThat(lockedDuringWork).containsExactly("tf/prod");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void systemd(boolean cancels) throws Exception {
        String unit = block("systemd");
        String command = unit.replaceFirst("(?s).*ExecStart=([^\n]*).*", "$1").replaceAll("/usr(/local)?/bin/", "");

        // With this mode, TERM goes only to the main process.
        assertThat(unit).contains("\nKillMode=mixed\n");
        step("exec " + command, cancels, main -> main.signal("TERM"));

        assertFree(cancels);
        assertThat(lockedDuringWork).containsExactly("backup");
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

    /** Runs a step in a process group of its own. Returns whether it has started a tool, and was cancelled then. */
    private boolean step(String lines, boolean cancels, Cancellation runner) throws IOException {
        Map<String, String> environment = Map.of(
                "HOME",
                home.toString(),
                "RUNNER_TEMP",
                home.toString(),
                "PATH",
                home + ":" + JobLauncher.HOME.resolve("bin") + ":" + System.getenv("PATH"),
                "CLAVIGER_URL",
                server.url(),
                "GITHUB_REPOSITORY",
                "acme/shop",
                "GITHUB_RUN_ID",
                "7",
                "CI_PIPELINE_URL",
                "https://gitlab.example.com/acme/shop/-/pipelines/7");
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
            assertThat(result.status() != 0).as("%s failed: %s", lines, result).isEqualTo(works && cancels);
            return works && cancels;
        }
    }

    private List<String> locked() {
        return List.of("deploy/staging", "deploy/prod", "tf/prod", "backup").stream()
                .filter(name -> server.lock(name).isPresent())
                .toList();
    }

    private void assertFree(boolean afterCancellation) throws IOException {
        assertThat(locked()).isEmpty();
        assertThat(Files.deleteIfExists(home.resolve("signalled"))).isEqualTo(afterCancellation);
    }
}

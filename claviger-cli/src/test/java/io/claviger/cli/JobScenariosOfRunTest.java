package io.claviger.cli;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.process.Signals;
import io.claviger.fixtures.server.JobScenarios;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

/** Runs the shared scenarios of jobs with {@code claviger run}. */
@Tag("full")
class JobScenariosOfRunTest extends JobScenarios {
    private static final String TASK =
            "cd \"$0\"; touch begun; until [ -e succeed ] || [ -e fail ]; do sleep 0.05; done; [ -e succeed ]";

    /** A task may end before its host hears of the loss. The guard then refuses its success, and the status is 120. */
    private static final Map<Integer, String> OUTCOMES = Map.of(
            1, "failed", 2, "refused", 120, "lost", 121, "exhausted", 122, "lost", 123, "busy", 125, "unavailable");

    private record Command(InProcessCli process, Path folder) implements Host {
        @Override
        public boolean hasBegun() {
            return Files.exists(folder.resolve("begun"));
        }

        @Override
        public void finish(boolean succeeds) throws IOException {
            Files.writeString(folder.resolve(succeeds ? "succeed" : "fail"), "");
        }

        @Override
        public Optional<String> outcome() throws Exception {
            if (process.running()) {
                return Optional.empty();
            }
            if (process.status() == 123 && process.err().contains(" is paused ")) {
                return Optional.of("paused");
            }
            String success = hasBegun() ? "ran" : "skipped";
            return Optional.of(
                    process.status() == 0 ? success : OUTCOMES.getOrDefault(process.status(), process.err()));
        }

        @Override
        public void shutDown() throws Exception {
            if (process.running()) {
                process.signal(Signals.Kind.TERM);
                process.status();
            }
        }
    }

    @Override
    protected String caller() {
        return "cli";
    }

    @Override
    protected Host start(Start start) {
        List<String> words = new ArrayList<>(List.of("run", "--url", start.url(), "--grace", "1s"));
        String key = start.options().getOrDefault("key", "k");
        String period = start.has("nightly") ? "0 3 * * *" : "day";
        words.addAll(
                start.has("daily") || start.has("nightly") ? List.of("--once-per", period) : List.of("--once", key));
        start.time("timeout").ifPresent(time -> words.addAll(List.of("--wait", time.toMillis() + "ms")));
        start.time("keep").ifPresent(time -> words.addAll(List.of("--keep", time.toMillis() + "ms")));
        Optional.ofNullable(start.options().get("attempts")).ifPresent(n -> words.addAll(List.of("--attempts", n)));
        words.addAll(List.of(NAME, "--", "sh", "-c", TASK, start.folder().toString()));
        int hours = start.zone().getRules().getOffset(Instant.now()).getTotalSeconds() / 3_600;
        Map<String, String> environment = Map.of("TZ", "Etc/GMT" + (hours > 0 ? "-" : "+") + Math.abs(hours));
        return new Command(
                InProcessCli.start(new BackendClientFactory(), environment, words.toArray(String[]::new)),
                start.folder());
    }
}

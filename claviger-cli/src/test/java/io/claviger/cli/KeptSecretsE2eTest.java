package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.once.FailedAttemptStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no secret in a job's output reaches the store, with the launcher of the distribution. */
class KeptSecretsE2eTest {
    /** Prints a URL so that the last 16 KiB begin with its password. Frames are dropped, so that beginning is kept. */
    private static final String JOB = """
            my $end = "hunter2\\@db is down\\nused $ENV{CLAVIGER_KEY} and $ENV{DB_PASSWORD}\\n" . "\\tat a\\n" x 2700;
            print STDERR 'db://app:', $end, '.' x (16384 - length $end);
            exit 3;
            """;

    @ParameterizedTest
    @ValueSource(strings = {"\"$@\" 2>&1 | cat", "\"$@\" 2>log"})
    void O38_noSecretIsKept_alsoIfTheCutHasTakenItsBeginning(String line, @TempDir Path folder) {
        JobLauncher.assumeLinuxWith("perl");
        try (TestServer server = TestServer.start();
                LockClient client = LockClient.connect(server.url())) {
            List<String> words = new ArrayList<>(List.of("sh", "-c", line, "sh"));
            words.addAll(JobLauncher.wrapper(server, "run", "job", "--once", "v1", "--keep-output"));
            words.addAll(List.of("perl", "-e", JOB));
            try (Program job = CliPrograms.isolated(words)
                    .environment(Map.of("DB_PASSWORD", "my hunter2"))
                    .directory(folder)
                    .start()) {
                job.await();
            }
            assertThat(client.keyValues().entries(JobAndPoolNames.ONCE_PREFIX))
                    .noneMatch(record -> record.value().asText().contains("hunter2"));
            assertThat(new FailedAttemptStore(client.keyValues())
                            .read("job")
                            .get(0)
                            .output()
                            .text())
                    .startsWith("(earlier output was cut)\n is down\nused *** and ***\n");
        }
    }
}

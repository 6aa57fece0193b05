package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.once.JobRuns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code claviger run --error-log}. */
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
class ErrorLogTest {
    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);

    @TempDir
    private Path home;

    private NotifiedHosts host;

    @BeforeEach
    void create() throws IOException {
        host = new NotifiedHosts(connection -> LockClient.connect(url), Map.of(), home);
        Files.writeString(home.resolve("log"), "yesterday\n");
        Files.setLastModifiedTime(home.resolve("log"), FileTime.from(Instant.EPOCH));
    }

    @AfterEach
    void close() {
        others.close();
    }

    private String run(int status, String script) throws Exception {
        return host.claviger(
                status,
                "run",
                "--once-per",
                "0 0 29 2 *",
                "--error-log",
                home.resolve("log").toString(),
                "job",
                "--",
                "sh",
                "-c",
                "cd \"$0\"; " + script + "; exit " + status,
                home.toString());
    }

    private String reason() {
        return JobRuns.of(others)
                .check("job", Instant.now())
                .orElseThrow()
                .reason()
                .orElse("none");
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            value = {
                "true => none",
                "dd if=/dev/zero count=1 >>log 2>/dev/null; printf a\\\\0b\\\\nclean >>log => clean",
                "echo a >>log; echo b >>log => a | b",
                "echo short >log => short",
                "echo yesterday >log => yesterday",
                "echo longer than yesterday >log => longer than yesterday",
                "mv log log.1; echo rotated in the night >log => rotated in the night",
                "dd if=/dev/null of=log bs=1048576 seek=5000 2>/dev/null; echo huge file >>log => huge file",
                "echo Authorization: Bearer x.y >>log => Authorization: Bearer ***",
                "echo $CLAVIGER_KEY db://app:secret@host >>log => *** db://app:***@host"
            })
    void O36_onlyTheLinesOfTheAttemptCount(String script, String expected) throws Exception {
        assertThat(run(7, script)).isEmpty();
        assertThat(reason()).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "rm -f log",
                "mv log log.1; touch log",
                "rm log; mkfifo log",
                "rm -r log; mkdir log",
                "printf 'a\\0b' >>log"
            })
    void O36_anUnusableFileChangesNoResult(String script) throws Exception {
        assertThat(run(7, script)).contains("WARNING: no reason is recorded").hasLineCount(1);
        assertThat(reason()).isEqualTo("none");
        assertThat(run(0, script)).isEmpty();
    }

    @Test
    void O36_theReasonIsInTheCheckItsNotificationAndTheListing_butInNoMetric() throws Exception {
        Files.delete(home.resolve("log"));
        run(1, "printf 'No space \\033]0;left' >>log");
        assertThat(host.check(1)).contains("with status 1: No space ]0;left");
        run(1, "echo Quota exceeded >>log");
        assertThat(host.check(1)).isEmpty();
        assertThat(host.claviger(1, "once", "check")).contains("Quota exceeded");
        assertThat(host.claviger(0, "once", "ls", "--json")).contains("\"reason\":\"Quota exceeded\"");
        assertThat(host.claviger(1, "once", "check", "--prometheus")).doesNotContain("Quota");
        run(0, "echo fine >>log");
        assertThat(host.claviger(0, "once", "ls", "--json")).contains("\"reason\":null");
    }
}

package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code claviger kv} as separate processes, with real streams. */
@Tag("full") // starts programs in each test
class KvE2eTest {

    private static final Path FULL = Path.of("/dev/full");
    private static final Path SCRIPT = Path.of("/usr/bin/script");

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private TestServer server;

    @SuppressWarnings("NullAway.Init") // set before each test
    private String url;

    @BeforeEach
    void start() throws Exception {
        server = TestServer.start();
        url = server.url();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void bytesGoThroughPipesUnharmed() throws Exception {
        byte[] bytes = new byte[100_000];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) (i * 31);
        }
        Path out = directory.resolve("out");
        assertThat(pipe(bytes, directory.resolve("version"), "kv", "put", "--url", url, "k", "-"))
                .isZero();
        assertThat(pipe(new byte[0], out, "kv", "get", "--url", url, "k")).isZero();
        assertThat(Files.readAllBytes(out)).isEqualTo(bytes);
        assertThat(Files.readString(directory.resolve("version"))).matches("version \\d+\n");
    }

    @Test
    void aValueThatCannotBeWrittenOut_isNoSuccess() throws Exception {
        assumeTrue(Files.exists(FULL), "skipped: there is no " + FULL);
        try (LockClient client = LockClient.connect(url)) {
            client.keyValues().put("k", Value.text("value"));
        }
        Program.Result full = toShell("> " + FULL);
        assertThat(full.status()).isEqualTo(125);
        assertThat(full.err())
                .startsWith("claviger kv get: the value cannot be written to standard output: ")
                .hasLineCount(1);
        // It is not an error if the reader closes the pipe early.
        assertThat(toShell("2>&1 | true")).isEqualTo(new Program.Result(0, "", ""));
    }

    @Test
    void onATerminalALineEndFollows() throws Exception {
        assumeTrue(OS.LINUX.isCurrentOs() && Files.isExecutable(SCRIPT), "needs script(1) of util-linux");
        try (LockClient client = LockClient.connect(url)) {
            client.keyValues().put("k", Value.text("value"));
        }
        String get = String.join(" ", CliPrograms.command("claviger", "kv", "get", "--url", url, "k"));
        Program.Result terminal = CliPrograms.start(Map.of(), List.of(SCRIPT.toString(), "-qec", get, "/dev/null"))
                .await();
        assertThat(terminal.out()).as(terminal.err()).isEqualTo("value\r\n");
    }

    private Program.Result toShell(String more) throws Exception {
        String get = String.join(" ", CliPrograms.command("claviger", "kv", "get", "--url", url, "k"));
        return CliPrograms.start(Map.of(), List.of("sh", "-c", get + " " + more))
                .await();
    }

    private int pipe(byte[] input, Path output, String... args) throws Exception {
        Program program = CliPrograms.isolated(CliPrograms.command("claviger", args))
                .input(input)
                .outputIn(directory)
                .start();
        int status = program.status();
        Files.write(output, program.outBytes());
        return status;
    }

    @Test
    void aCommandUnderALockWritesWhileItHoldsIt() throws Exception {
        // The documentation shows this case: the write is guarded by the token that run gives to its command.
        String put = String.join(
                " ",
                CliPrograms.command(
                        "claviger", "kv", "put", "--if-holding", "\"nightly:$CLAVIGER_TOKEN\"", "last-run", "done"));
        Program.Result first = CliPrograms.start(
                        "claviger", Map.of("CLAVIGER_URL", url), "run", "nightly", "--", "sh", "-c", put)
                .await();
        assertThat(first.status()).as(first.err()).isZero();
        assertThat(first.out()).matches("version \\d+\n");
        try (LockClient client = LockClient.connect(url)) {
            assertThat(client.keyValues().get("last-run").orElseThrow().value()).isEqualTo(Value.text("done"));
        }
    }
}

package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.LockClient;
import io.claviger.cli.options.OptionSources;
import io.claviger.cli.process.TestProcesses;
import io.claviger.kv.Value;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code claviger kv} as separate processes, with real streams. */
@Tag("full") // starts programs in each test
class KvE2eTest {
    private static final int LIMIT_SECONDS = 120;
    private static final Path FULL = Path.of("/dev/full");
    private static final Path SCRIPT = Path.of("/usr/bin/script");

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private ClavigerServer server;

    @SuppressWarnings("NullAway.Init") // set before each test
    private String url;

    @BeforeEach
    void start() throws Exception {
        server = ClavigerServer.start(
                ServerConfig.builder().textPort(0).grpcPort(ServerConfig.OFF).build());
        url = "claviger://127.0.0.1:" + server.fronts().get(0).address().getPort();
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
        assumeTrue(Files.isExecutable(SCRIPT), "skipped: there is no " + SCRIPT);
        try (LockClient client = LockClient.connect(url)) {
            client.keyValues().put("k", Value.text("value"));
        }
        String get = String.join(" ", Program.command("claviger", "kv", "get", "--url", url, "k"));
        Program.Result terminal = Program.start(Map.of(), List.of(SCRIPT.toString(), "-qec", get, "/dev/null"))
                .await();
        assertThat(terminal.out()).as(terminal.err()).isEqualTo("value\r\n");
    }

    private Program.Result toShell(String more) throws Exception {
        String get = String.join(" ", Program.command("claviger", "kv", "get", "--url", url, "k"));
        return Program.start(Map.of(), List.of("sh", "-c", get + " " + more)).await();
    }

    private int pipe(byte[] input, Path output, String... args) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(Program.command("claviger", args))
                .redirectOutput(output.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().keySet().removeIf(key -> key.startsWith(OptionSources.PREFIX));
        Process process = TestProcesses.start(builder);
        try (OutputStream in = process.getOutputStream()) {
            in.write(input);
        }
        assertThat(process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
        return process.exitValue();
    }

    @Test
    void aCommandUnderALockWritesWhileItHoldsIt() throws Exception {
        // The documentation shows this case: the write is guarded by the token that run gives to its command.
        String put = String.join(
                " ",
                Program.command(
                        "claviger", "kv", "put", "--if-holding", "\"nightly:$CLAVIGER_TOKEN\"", "last-run", "done"));
        Program.Result first = Program.java(
                        "claviger", Map.of("CLAVIGER_URL", url), "run", "nightly", "--", "sh", "-c", put)
                .await();
        assertThat(first.status()).as(first.err()).isZero();
        assertThat(first.out()).matches("version \\d+\n");
        try (LockClient client = LockClient.connect(url)) {
            assertThat(client.keyValues().get("last-run").orElseThrow().value()).isEqualTo(Value.text("done"));
        }
    }
}

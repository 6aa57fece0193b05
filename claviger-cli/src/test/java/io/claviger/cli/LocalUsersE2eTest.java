package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.RawSocket;
import io.claviger.kv.Value;
import io.claviger.testkit.internal.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses a server without a password as other users. Its group is that of {@code nobody}, to which {@code daemon} does not belong. */
@Tag("full")
class LocalUsersE2eTest {
    private static final String JOIN = "To join it: sudo usermod -aG nogroup ";

    private final List<Program> programs = new ArrayList<>();

    @BeforeEach
    void requireRoot() {
        assumeTrue(System.getProperty("user.name").equals("root"), "skipped: only root can act as other users");
        Stream.of("setpriv", "ncat", "curl").forEach(Program::assumeInstalled);
    }

    @AfterEach
    void stop() {
        programs.forEach(Program::close);
    }

    private Program serve(String... options) {
        List<String> command = new ArrayList<>(List.of("setpriv", "--regid=nogroup", "--clear-groups"));
        command.addAll(CliPrograms.command(
                "claviger", "serve", "--text-port=0", "--grpc-port=off", "--http-port=0", "--ipc-socket=off"));
        command.addAll(List.of(options));
        programs.add(CliPrograms.start(Map.of("CLAVIGER_VOLATILE", "" + (options.length < 2)), command));
        return programs.getLast();
    }

    private static int port(Program server, String front) {
        return server.awaitOut("ready").port("(?m)^" + front + " \\S+:(\\d+)$");
    }

    private static List<String> as(String user, String... command) {
        return Stream.concat(Stream.of("setpriv", "--reuid=" + user, "--regid=1", "--clear-groups"), Stream.of(command))
                .toList();
    }

    /** Returns a port whose connections reach another one from a process of the user. */
    private int relay(String user, int target) {
        int port = FreePorts.next();
        programs.add(Program.of(as(user, "ncat", "-vlk", "127.0.0.1", "" + port, "-c", "exec ncat 127.0.0.1 " + target))
                .start()
                .awaitErr("Listening"));
        return port;
    }

    private static String url(int port) {
        return "claviger://127.0.0.1:" + port;
    }

    private static Program.Result cli(int port, String... command) throws Exception {
        return InProcessCli.start(new BackendClientFactory(), Map.of("CLAVIGER_URL", url(port)), command)
                .result();
    }

    private static String curl(String user, int port, String path, String... options) {
        List<String> command = new ArrayList<>(as(user, "curl", "-qsw", " %{http_code}"));
        command.addAll(List.of(options));
        command.add("http://127.0.0.1:" + port + path);
        return Program.of(command).run().out();
    }

    @Test
    void S26_anotherUserLocksAndRunsJobs_butChangesNothingElse() throws Exception {
        Program server = serve();
        int text = port(server, "text");
        int http = port(server, "http");
        int stranger = relay("daemon", text);
        try (LockClient own = LockClient.connect(url(text));
                Lease lease = own.lock("backup").acquire();
                LockClient other = LockClient.connect(url(stranger))) {
            own.keyValues().put("secret", Value.text("s"));
            other.lock("mine").acquire().release();
            assertThat(RawSocket.askOnce(stranger, "lock,name:old")).isEqualTo("ok");
            assertThat(RawSocket.askOnce(stranger, ".stats")).startsWith("stats,");
            List<String> job = CliPrograms.command("claviger", "run", "--once", "v1", "migrate", "--", "true");
            assertThat(CliPrograms.start(Map.of("CLAVIGER_URL", url(stranger)), job)
                            .status())
                    .isZero();
            for (String allowed : List.of("status", "ls", "why backup", "once ls", "once check")) {
                Program.Result result = cli(stranger, allowed.split(" ", -1));
                assertThat(result.status()).as("%s: %s", allowed, result).isZero();
            }
            for (String path : List.of("/metrics", "/health/ready", "/api/v1/server", "/api/v1/job-states")) {
                assertThat(curl("daemon", http, path)).endsWith(" 200");
            }

            for (String refused : List.of(
                    "unlock --all --now backup",
                    "kv get secret",
                    "kv put secret t",
                    "kv list",
                    "history",
                    "once forget migrate v1")) {
                assertThat(cli(stranger, refused.split(" ", -1)).err())
                        .as(refused)
                        .contains(JOIN + "daemon");
            }
            assertThatThrownBy(() -> other.keyValues().get("secret")).hasMessageContaining(JOIN);
            for (String path : List.of("/api/v1/record?key=secret", "/api/v1/records", "/api/v1/sessions")) {
                assertThat(curl("daemon", http, path)).contains(JOIN + "daemon").endsWith(" 403");
            }
            assertThat(curl("daemon", http, "/api/v1/identity")).contains(JOIN + "daemon");
            assertThat(curl("4711", http, "/api/v1/record?key=secret")).contains(JOIN + "$USER");
            assertThat(lease.isValid()).isTrue();

            assertThat(curl("root", http, "/api/v1/record?key=secret", "--interface", "if!lo"))
                    .endsWith(" 200");
            assertThat(curl("nobody", http, "/api/v1/record?key=secret")).endsWith(" 200");
            assertThat(cli(relay("nobody", text), "unlock", "--all", "--now", "backup")
                            .status())
                    .isZero();
            await().until(() -> !lease.isValid());
        }
    }

    @Test
    void S26_insecureTrustsEveryUser() {
        assertThat(curl("daemon", port(serve("--insecure"), "http"), "/api/v1/records"))
                .endsWith(" 200");
    }

    @Test
    void S26_neitherAFollowerNorThePortForNodesGivesMoreRoles(@TempDir Path folder) throws Exception {
        Map<String, Integer> nodePorts = Map.of("a", FreePorts.next(), "b", FreePorts.next(), "c", FreePorts.next());
        String members = nodePorts.entrySet().stream()
                .map(node -> node.getKey() + "=127.0.0.1:" + node.getValue())
                .collect(Collectors.joining(","));
        List<Program> nodes = Stream.of("a", "b", "c")
                .map(node -> serve("--node=" + node, "--cluster=" + members, "--data-dir=" + folder.resolve(node)))
                .toList();
        for (Program node : nodes) {
            int text = port(node, "text");
            int http = port(node, "http");
            await().until(() -> cli(text, "kv", "put", "secret", "s").status() == 0);
            int stranger = relay("daemon", text);
            await().untilAsserted(() -> {
                assertThat(RawSocket.askOnce(stranger, "lock,name:" + text)).isEqualTo("ok");
                assertThat(cli(stranger, "kv", "get", "secret").err()).contains(JOIN);
                assertThat(curl("daemon", http, "/api/v1/record?key=secret")).contains(JOIN);
                assertThat(curl("nobody", http, "/api/v1/record?key=secret")).endsWith(" 200");
            });
        }
        curl("daemon", Objects.requireNonNull(nodePorts.get("a")), "/");
        nodes.getFirst().awaitErr("daemon may not act as a node");
    }
}

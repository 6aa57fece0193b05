package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.testkit.internal.FreePorts;
import io.claviger.wire.Version;
import java.io.File;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the distribution as users start it. These tests run after the package phase, which creates the distribution.
 */
@Tag("full") // starts programs in each test
class LauncherE2eTest {
    private static final Path HOME = Path.of(System.getProperty("claviger.distribution"));

    /** Limit for the creation of the CDS archive, which starts a dozen programs. */
    private static final Duration ARCHIVE_TIMEOUT = Duration.ofMinutes(5);

    @TempDir
    private Path folder;

    private static Program run(Path home, Map<String, String> environment, String name, String... args)
            throws Exception {
        List<String> command =
                new ArrayList<>(List.of(home.resolve("bin/" + name).toString()));
        command.addAll(List.of(args));
        return CliPrograms.start(environment, command);
    }

    private static void assertServesAndRunsCommands(Path home) throws Exception {
        try (Program server = run(
                home,
                Map.of(),
                "claviger",
                "serve",
                "--text-port=0",
                "--grpc-port=off",
                "--http-port=off",
                "--ipc-socket=off")) {
            String port = String.valueOf(server.awaitOut("ready\n").port("text 127\\.0\\.0\\.1:(\\d+)"));
            Program.Result command = run(
                            home,
                            Map.of(),
                            "tcpnetlock_do",
                            "--port",
                            port,
                            "--",
                            "sh",
                            "-c",
                            "echo \"$1\"; exit 7",
                            "_",
                            "a  b")
                    .await();
            assertThat(command).isEqualTo(new Program.Result(7, "a  b\n", ""));
            assertThat(server.signal("TERM").status()).isZero();
        }
    }

    @Test
    void serverAndToolsWork() throws Exception {
        assertServesAndRunsCommands(HOME);
        assertThat(run(HOME, Map.of(), "tcpnetlock_client", "--help").await().out())
                .contains("tcpnetlock_client");
        assertThat(run(HOME, Map.of(), "tcpnetlock_server", "--help").await().out())
                .contains("tcpnetlock_server");
        assertThat(run(HOME, Map.of(), "lynk", "--help").await().out()).startsWith("usage: lynk [-h] {create-table");
        assertThat(HOME.resolve("share/claviger-completion.bash")).isNotEmptyFile();
    }

    @Test
    void aCheckStartsUnderTheSameLimitOfMemoryAsAJob() {
        String check = "ulimit -v 1000000; exec \"$0\" once check --url 127.0.0.1:" + FreePorts.next();
        Program.Result result = CliPrograms.start(
                        Map.of(),
                        List.of("sh", "-c", check, HOME.resolve("bin/claviger").toString()))
                .await();
        assertThat(result.err()).contains("refuses connections");
    }

    @Test
    void theConsoleOutlastsAnUpgradeThatRemovesTheJarsOfItsServer() throws Exception {
        Path copy = copy("upgraded");
        Files.deleteIfExists(copy.resolve("lib/claviger.jsa.for"));
        try (Program server = run(
                        copy,
                        Map.of(),
                        "claviger",
                        "serve",
                        "--text-port=0",
                        "--grpc-port=off",
                        "--http-port=0",
                        "--ipc-socket=off");
                HttpClient http = HttpClient.newHttpClient()) {
            int port = server.awaitOut("ready\n").port("http 127\\.0\\.0\\.1:(\\d+)");
            assertThat(Program.of("rm", "-r", copy.resolve("lib").toString())
                            .run()
                            .status())
                    .isZero();
            for (String path : List.of(
                    "/", "/console.js", "/openapi.json", "/api/v1/overview", "/api/v1/job-states", "/metrics")) {
                HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .build();
                assertThat(http.send(request, HttpResponse.BodyHandlers.discarding())
                                .statusCode())
                        .as(path)
                        .isEqualTo(200);
            }
        }
    }

    @Test
    void worksAfterACopy_withSpacesInThePath_andThroughLinks() throws Exception {
        Path copy = copy("a copy");
        // Without this file, the launcher does not create a new archive during the test.
        Files.delete(copy.resolve("lib/claviger.jsa.for"));
        assertServesAndRunsCommands(copy);
        Path link = Files.createSymbolicLink(folder.resolve("tcpnetlock_do"), copy.resolve("bin/tcpnetlock_do"));
        Program.Result usage =
                CliPrograms.start(Map.of(), List.of(link.toString(), "--help")).await();
        assertThat(usage.status()).as(usage.err()).isZero();
        assertThat(usage.out()).contains("usage: tcpnetlock_do");
    }

    private Path copy(String name) throws Exception {
        Path copy = folder.resolve(name);
        assertThat(CliPrograms.start(Map.of(), List.of("cp", "-R", HOME.toString(), copy.toString()))
                        .await()
                        .status())
                .isZero();
        return copy;
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @Tag("release")
    void theFirstStartAfterAMove_makesTheArchiveAnew() throws Exception {
        Path home = copy("moved here");
        // At a low priority, the programs would get no CPU time beside the other tests.
        Path nice = Files.createDirectory(home.resolveSibling("tools")).resolve("nice");
        Files.writeString(nice, "#!/bin/sh\n: >\"$0.used\"\nexec \"$@\"\n");
        assertThat(nice.toFile().setExecutable(true)).isTrue();
        Map<String, String> path = Map.of("PATH", nice.getParent() + ":" + System.getenv("PATH"));
        assertThat(run(home, path, "claviger", "--version").await().status()).isZero();
        Path madeFor = home.resolve("lib/claviger.jsa.for");
        await("the archive").atMost(ARCHIVE_TIMEOUT).until(() -> Files.exists(madeFor) && Files.size(madeFor) > 0);
        assertThat(Files.readString(madeFor)).endsWith(home.toRealPath() + "\n");
        assertThat(nice.resolveSibling("nice.used")).exists();
        assertArchiveIsUsed(home);
    }

    @ParameterizedTest
    @CsvSource({
        "ls, lock1, client.aot",
        "serve, lock1, claviger.jsa",
        "table, lock1, client.jsa",
        "--url serve ls, lock1, client.aot",
        "show serve, lock1, client.aot",
        "ls --url=dynamodb:locks, lock1, client.jsa",
        "ls, dynamodb:locks, client.jsa"
    })
    void serversAndClients_getTheirOwnArchives(String command, String urlInFile, String archive) throws Exception {
        Path configuration = Files.createDirectories(folder.resolve(".config/claviger"));
        Files.writeString(configuration.resolve("client.yaml"), "url: " + urlInFile + "\n");
        Map<String, String> environment =
                Map.of("HOME", folder.toString(), "CLAVIGER_JAVA_OPTS", "-Xshare:on -XX:+PrintVMOptions");

        Program.Result result = run(HOME, environment, "claviger", (command + " --help").split(" "))
                .await();

        assertThat(result.status()).isZero();
        assertThat(result.out() + result.err()).contains("/lib/" + archive);
    }

    private static void assertArchiveIsUsed(Path home) throws Exception {
        Program.Result result = run(home, Map.of("CLAVIGER_JAVA_OPTS", "-Xlog:class+load"), "claviger", "--version")
                .await();
        assertThat(result.out()).contains("io.claviger.cli.ClavigerCommand source: shared objects file");
        // An ahead-of-time cache cannot have picocli's classes, but the archive of a server has them.
        assertThat(run(home, Map.of("CLAVIGER_JAVA_OPTS", "-Xlog:class+load"), "claviger", "serve", "--help")
                        .await()
                        .out())
                .contains("picocli.CommandLine source: shared objects file");
    }

    @Test
    void anotherJava_worksWithoutAWordAboutTheArchive() throws Exception {
        Path java = Files.createDirectories(folder.resolve("bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\nexec '" + System.getProperty("java.home") + "/bin/java' \"$@\"\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Map<String, String> environment = Map.of("JAVA_HOME", folder.toString());
        try (Program server = run(
                        HOME,
                        environment,
                        "claviger",
                        "serve",
                        "--text-port=0",
                        "--grpc-port=off",
                        "--http-port=off",
                        "--ipc-socket=off")
                .awaitOut("ready\n")) {
            Program.Result result = server.signal("TERM").await();
            assertThat(result.status()).isZero();
            assertThat(result.err()).isEmpty();
            assertThat(result.out()).startsWith("data in memory\ntext ").hasLineCount(3);
        }
    }

    @ParameterizedTest
    @CsvSource({"JAVA_TOOL_OPTIONS, -XX:+UseSerialGC, ls", "CLAVIGER_JAVA_OPTS, -XX:+UseSerialGC, serve"})
    void theUsersCollectorReplacesOurs(String variable, String option, String command) throws Exception {
        Program.Result result = run(HOME, Map.of(variable, option), "claviger", command, "--help")
                .await();
        assertThat(result.status()).as(result.err()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"-Xmx24m, ls", "-XX:MinHeapFreeRatio=60, serve"})
    void theUsersHeapSizesReplaceOurs(String option, String command) throws Exception {
        Program.Result result = run(HOME, Map.of("CLAVIGER_JAVA_OPTS", option), "claviger", command, "--help")
                .await();
        assertThat(result.status()).as(result.err()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "-Xmx32g, true",
        "-XX:G1HeapRegionSize=16m, false",
        "-Xmn64m, false",
        "-XX:NewSize=64m, false",
        "-XX:NewRatio=3, false",
        "-XX:+UseSerialGC -Xmx24m, false"
    })
    void aServersYoungGenerationIsSmall_unlessTheUserChoosesItOrTheCollector(String options, boolean isSmall)
            throws Exception {
        // With the last option, Java ends before it loads the program.
        Map<String, String> environment = Map.of("CLAVIGER_JAVA_OPTS", options + " -XX:+PrintVMOptions -version");
        Program.Result result = run(HOME, environment, "claviger", "serve").await();
        assertThat(result.status()).as(result.err()).isZero();
        String output = result.out() + result.err();
        assertThat(output.contains("MaxNewSize=24m")).isEqualTo(isSmall);
        assertThat(!isSmall || output.contains("G1HeapRegionSize=1m")).isTrue();
        assertThat(output).doesNotContainIgnoringCase("[warning").doesNotContain("VM warning");
    }

    @Test
    void versionAndStatusNameTheCommit_ifTheBuildKnewIt() throws Exception {
        Path home = copy("built");
        // Without this file, the launcher does not create a new archive during the test.
        Files.deleteIfExists(home.resolve("lib/claviger.jsa.for"));
        String number = Version.number();

        Files.writeString(home.resolve("lib/commit"), "0a1b2c3d\n");
        assertThat(run(home, Map.of(), "claviger", "--version").await().out())
                .isEqualTo("claviger " + number + " (0a1b2c3d)\n");
        String[] serve = {
            "serve", "--volatile", "--text-port=0", "--grpc-port=off", "--http-port=off", "--ipc-socket=off"
        };
        try (Program server = run(home, Map.of(), "claviger", serve)) {
            String url = "--url=127.0.0.1:" + server.awaitOut("ready\n").port("text 127\\.0\\.0\\.1:(\\d+)");
            assertThat(run(HOME, Map.of(), "claviger", "status", url).await().out())
                    .contains("version      " + number + " (0a1b2c3d)\n");
            assertThat(run(HOME, Map.of(), "claviger", "status", url, "--json")
                            .await()
                            .out())
                    .containsIgnoringWhitespaces("\"version\":\"" + number + "\",\"commit\":\"0a1b2c3d\"");
        }

        Files.writeString(home.resolve("lib/commit"), "\n");
        assertThat(run(home, Map.of(), "claviger", "--version").await().out()).isEqualTo("claviger " + number + "\n");
    }

    @Test
    void worksWithACdpath() throws Exception {
        Program.Result result = CliPrograms.start(
                        Map.of("CDPATH", HOME.toString()),
                        List.of("sh", "-c", "cd \"$1\" && exec bin/claviger --version", "_", HOME.toString()))
                .await();
        assertThat(result.status()).as(result.err()).isZero();
        assertThat(result.out()).startsWith("claviger ").hasLineCount(1);
    }

    @Test
    void homeThatIsNoClassPath_isOneLine() throws Exception {
        Path bin = Files.createDirectories(folder.resolve("a:b/bin"));
        Files.copy(HOME.resolve("bin/claviger"), bin.resolve("claviger"), StandardCopyOption.COPY_ATTRIBUTES);
        Program.Result result =
                run(folder.resolve("a:b"), Map.of(), "claviger", "--version").await();
        assertThat(result.status()).isEqualTo(127);
        assertThat(result.err())
                .startsWith("claviger: cannot run from ")
                .contains("a:b", "':'")
                .hasLineCount(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "C", "POSIX"})
    void withoutPerl_commandKeepsItsArgumentsAndItsLocale(String locale) throws Exception {
        try (Program server = run(
                        HOME,
                        Map.of(),
                        "claviger",
                        "serve",
                        "--text-port=0",
                        "--grpc-port=off",
                        "--http-port=off",
                        "--ipc-socket=off")
                .awaitOut("ready\n")) {
            String port = String.valueOf(server.port("text 127\\.0\\.0\\.1:(\\d+)"));
            // The letter is written as octal numbers. The JVM of this test may not be able to pass it on.
            String script =
                    "unset LANG LC_CTYPE LC_ALL; ${1:+export LC_ALL=\"$1\"}; exec \"$2\" --port \"$3\" -- sh -c "
                            + "'printf %s \"$1\" | od -An -to1; env | grep -c CLAVIGER_; echo \"${LC_ALL-none}\"' _ "
                            + "\"$(printf '\\303\\244')\"";
            Program.Result result = CliPrograms.start(
                            Map.of("CLAVIGER_PERL", "none"),
                            List.of(
                                    "sh",
                                    "-c",
                                    script,
                                    "_",
                                    locale,
                                    HOME.resolve("bin/tcpnetlock_do").toString(),
                                    port))
                    .await();
            assertThat(result)
                    .isEqualTo(
                            new Program.Result(0, " 303 244\n1\n" + (locale.isEmpty() ? "none" : locale) + "\n", ""));
        }
    }

    @Test
    void withoutPerl_closedStandardStreamsAreEmptyForTheCommand_andNoFileOfJava() throws Exception {
        Path log = folder.resolve("log");
        String look = "for fd in 0 1 2; do readlink /proc/self/fd/$fd >> '" + log + "'; done";
        try (Program server = run(
                HOME,
                Map.of(),
                "claviger",
                "serve",
                "--text-port=0",
                "--grpc-port=off",
                "--http-port=off",
                "--ipc-socket=off")) {
            String url = "claviger://localhost:" + server.awaitOut("ready\n").port("text 127\\.0\\.0\\.1:(\\d+)");
            Program.Result result = CliPrograms.start(
                            Map.of("CLAVIGER_PERL", "none"),
                            List.of(
                                    "sh",
                                    "-c",
                                    "\"$@\" <&- >&- 2>&-",
                                    "_",
                                    HOME.resolve("bin/claviger").toString(),
                                    "run",
                                    "--url",
                                    url,
                                    "a",
                                    "--",
                                    "sh",
                                    "-c",
                                    look))
                    .await();
            assertThat(result.status()).isZero();
        }
        // The script redirects the output of readlink to the log.
        assertThat(Files.readAllLines(log)).containsExactly("/dev/null", log.toString(), "/dev/null");
    }

    @Test
    void librariesAreShippedAsMavenHasThem() throws Exception {
        Map<Path, Path> originals = new HashMap<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            originals.put(Path.of(entry).getFileName(), Path.of(entry));
        }
        try (Stream<Path> files = Files.list(HOME.resolve("lib"))) {
            assertThat(files.filter(file -> file.getFileName().toString().matches("(?!claviger-).*\\.jar")))
                    .isNotEmpty()
                    .allSatisfy(jar -> {
                        assertThat(originals).containsKey(jar.getFileName());
                        assertThat(Files.mismatch(jar, originals.get(jar.getFileName())))
                                .as("the first changed byte of %s", jar)
                                .isEqualTo(-1);
                    });
        }
    }

    @Test
    void archiveIsUsed() throws Exception {
        assertArchiveIsUsed(HOME);
    }

    @Test
    void commandsDoNotUseTheSlowAnnotationsOfPicocli() throws Exception {
        Program.Result result = run(HOME, Map.of("CLAVIGER_JAVA_OPTS", "-Xlog:class+load"), "claviger", "run", "--help")
                .await();
        assertThat(result.out())
                .contains("io.claviger.cli.options.Option source")
                .doesNotContain("picocli.CommandLine$Option source", "picocli.CommandLine$Parameters source");
    }

    @Test
    void doLoadsNeitherPicocliNorNettyNorLogging() throws Exception {
        Program.Result result = run(HOME, Map.of("CLAVIGER_JAVA_OPTS", "-Xlog:class+load"), "tcpnetlock_do", "--help")
                .await();
        assertThat(result.out())
                .contains("io.claviger.cli.tcpnetlock.TcpnetlockDo")
                .doesNotContain("picocli", "io.netty", "org.slf4j", "ch.qos");
    }

    @Test
    void lockLoadsNeitherPicocliNorNettyNorLogging_andIsInTheArchive() throws Exception {
        Program.Result result = run(HOME, Map.of("CLAVIGER_JAVA_OPTS", "-Xlog:class+load"), "ldlm-lock", "list")
                .await();
        assertThat(result.out())
                .contains("io.claviger.client.AdminConnection source: shared objects file")
                .doesNotContain("picocli", "io.netty", "org.slf4j", "ch.qos", "io.grpc");
    }

    private Program ldlmServer(Path socket) throws Exception {
        return run(HOME, Map.of(), "ldlm-server", "-l", "127.0.0.1:0", "--ipc_socket_file", socket.toString())
                .awaitErr("gRPC server started");
    }

    @ParameterizedTest
    @ValueSource(strings = {"INT", "QUIT", "TERM", "HUP"})
    void ldlmServer_endsInOrderOnSignals(String signal) throws Exception {
        Path socket = folder.resolve("s");
        try (Program server = ldlmServer(socket)) {
            assertThat(run(HOME, Map.of(), "ldlm-lock", "-s", socket.toString(), "list")
                            .await())
                    .isEqualTo(new Program.Result(0, "No locks found\n", ""));
            Program.Result result = server.signal(signal).await();
            assertThat(result.status()).isZero();
            assertThat(result.out()).isEmpty();
            assertThat(result.err()).contains("Shutting down...");
        }
        assertThat(socket).doesNotExist();
    }

    @Test
    void ldlmServer_endsWithItsLauncher_alsoIfThatIsKilled() throws Exception {
        Path socket = folder.resolve("s");
        try (Program server = ldlmServer(socket)) {
            server.signal("KILL").await();
            await("the socket is gone").until(() -> Files.notExists(socket));
        }
    }

    @Test
    void ldlmServer_passesOnArgumentsAndStatuses() throws Exception {
        Program.Result wrong =
                run(HOME, Map.of(), "ldlm-server", "--no such flag").await();
        assertThat(wrong.status()).isEqualTo(2);
        assertThat(wrong.err()).isEqualTo("ldlm-server: unknown option --no such flag\n");
        assertThat(wrong.out()).startsWith("Command usage:\n");
        assertThat(run(HOME, Map.of(), "ldlm-server", "--version").await().out())
                .startsWith("Version: ");
    }

    @Test
    void missingOrOldJava_isOneLine() throws Exception {
        Program.Result missing = run(HOME, Map.of("JAVA_HOME", folder.toString()), "tcpnetlock_do", "--help")
                .await();
        assertThat(missing.status()).isEqualTo(127);
        assertThat(missing.err())
                .startsWith("tcpnetlock_do: needs Java 25 or newer")
                .hasLineCount(1);

        Path java = Files.createDirectories(folder.resolve("bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\necho 'openjdk version \"21.0.2\" 2019-01-15' >&2\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Program.Result old = run(HOME, Map.of("JAVA_HOME", folder.toString()), "claviger", "--version")
                .await();
        assertThat(old.status()).isEqualTo(127);
        assertThat(old.err())
                .contains("needs Java 25 or newer, but", "is 21.0.2")
                .hasLineCount(1);
    }
}

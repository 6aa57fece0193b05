package io.claviger.cli;

import static io.claviger.cli.JobLauncher.wrapper;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.process.JobFiles;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares what a job observes under {@code flock} with what it observes under our tools. */
@Tag("full") // starts programs in each test
class JobStateE2eTest {
    /** Writes the state of its process into the file $0. The subshell leaves that state as it is. */
    private static final String OBSERVER = """
            (
              exec >"$0" 2>&1
              PATH=/usr/bin:/bin
              unset LD_LIBRARY_PATH
              cd -P /proc/$$ || exit
              cat environ cmdline limits
              grep -E '^(Umask|SigBlk|SigIgn):' status
              for link in cwd fd/*; do echo "$link $(readlink "$link")"; done
              read -r _ _ _ _ group _ _ foreground _ <stat
              echo "in the foreground: $((group == foreground)), nice: $(nice)"
            )
            exit 7""";

    private static final Pattern DOCUMENTED =
            Pattern.compile("(CLAVIGER_(LOCK|TOKEN|KEY|URL)|LOCKED_COMMAND_ID)=[^\0]*\0");

    /** Lines of bash that call the wrapper and its job, {@code "$@"}. */
    private static final Map<String, String> CALLERS = Map.ofEntries(
            Map.entry("no variables", "env -i \"$@\""),
            Map.entry(
                    "variables that shells change",
                    "env -u PWD version=2.4.1 name=shop cv_home=/srv app.mode=batch log-level=1 'ä b=ö' IFS=x SHLVL=9 "
                            + "OLDPWD=/gone OPTIND=5 PS4=x empty= $'lines=a\\n\\n' 'BASH_FUNC_step%%=() { :; }' \"$@\""),
            Map.entry("large variables", "x=$(printf %100000s); env a=\"$x\" b=\"$x\" c=\"$x\" \"$@\" \"$x\""),
            Map.entry(
                    "bytes that are no text",
                    "env LC_ALL=C.UTF-8 $'a=\\xff\\xc3' $'\\xe4=1' \"$@\" $'\\xff' $'\\xfe' '' ä @file -- '*' serve -h"),
            Map.entry("the locale of cron", "env -u LANG -u LC_CTYPE LC_ALL= a=ä \"$@\" ä $'\\xe4'"),
            Map.entry("a missing locale", "env -u LC_ALL -u LC_CTYPE LANG=xx_XX.ISO-8859-1 a=ä \"$@\" ä $'\\xe4'"),
            Map.entry(
                    "settings for the job's Java, Perl and libraries",
                    "echo junk | tee libz.so.1 libjli.so libcrypt.so.1 >POSIX.pm; "
                            + "env JAVA_TOOL_OPTIONS=-javaagent:/none.jar JDK_JAVA_OPTIONS=-Xmx1k _JAVA_OPTIONS=-XX:+None "
                            + "PERL5OPT=-MNone PERL5LIB=. PERL_UNICODE=SAD LD_LIBRARY_PATH=. PATH=/none \"$@\" ä"),
            Map.entry(
                    "open descriptors",
                    "\"$@\" 3>a 4>>a 5<a 6<>a 7>b 8>c 9>d 10>e 11>f 63< <(:) 200>g </dev/zero >h 2>&1"),
            Map.entry("closed standard streams", "\"$@\" <&- >&- 2>&-"),
            Map.entry(
                    "ignored and blocked signals",
                    "env --default-signal --ignore-signal=HUP,QUIT,PIPE,FPE,USR2,CHLD,RTMIN "
                            + "--block-signal=USR1,TERM,ALRM \"$@\""),
            Map.entry("default signals", "env --default-signal \"$@\""),
            Map.entry(
                    "limits",
                    "ulimit -n 64 -v 1500000; ulimit -S -n 32 -t 1 -f 100 -s 4096; umask 027; mkdir -p w; cd w; nice -n 1 \"$@\""),
            Map.entry("a terminal", "SHELL=/bin/bash script -qec \"exec ${*@Q}\" /dev/null </dev/null"));

    @TempDir
    private Path directory;

    private TestServer server;

    @BeforeEach
    void start() throws Exception {
        server = TestServer.start();
        JobLauncher.assumeLinuxWith("flock", "perl", "bash", "script");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    static Stream<String> callers() {
        return CALLERS.keySet().stream().sorted();
    }

    @ParameterizedTest
    @MethodSource("callers")
    void jobCannotTellRunFromFlock(String caller) throws Exception {
        compare(caller, wrapper(server, "run", "n"), System.getProperty("java.home"));
    }

    @ParameterizedTest
    @MethodSource("callers")
    void jobCannotTellTcpNetLockDoFromFlock(String caller) throws Exception {
        compare(caller, wrapper(server, "tcpnetlock_do", "n"), System.getProperty("java.home"));
    }

    private void compare(String caller, List<String> wrapper, String javaHome) throws Exception {
        String expected = observe(caller, List.of("/usr/bin/flock", "-o", "/dev/null"), javaHome);
        assertThat(expected).startsWith("status 7\n").contains("SigBlk", "Max open files", "nice: ");
        assertThat(observe(caller, wrapper, javaHome)).isEqualTo(expected);
    }

    /** Returns the status, the output and the state of the job, without the documented variables. */
    private String observe(String caller, List<String> wrapper, String javaHome) throws Exception {
        Path seen = directory.resolve("seen");
        Files.deleteIfExists(seen);
        // In a file, because this JVM may not be able to pass the letters on.
        Path script =
                Files.writeString(directory.resolve("caller"), "cd '" + directory + "'\n" + CALLERS.get(caller) + "\n");
        List<String> words = new ArrayList<>(List.of("bash", script.toString()));
        words.addAll(List.of("/usr/bin/env", "-u", "_", "JAVA_HOME=" + javaHome));
        words.addAll(wrapper);
        words.addAll(List.of("/bin/sh", "-c", OBSERVER, seen.toString()));
        Program.Result result = CliPrograms.start(Map.of(), words).await();
        String state = Files.exists(seen) ? Files.readString(seen, StandardCharsets.ISO_8859_1) : "";
        return "status " + result.status() + "\n" + result.out() + result.err()
                + DOCUMENTED
                        .matcher(state)
                        .replaceAll("")
                        .replaceAll("(pipe:\\[|/dev/pts/)\\d+", "$1")
                        .replace("\0", "\0\n");
    }

    @Test
    void withoutPerl_theJobKeepsItsVariables_andTheSettingsForItsJava() throws Exception {
        List<String> given = List.of(
                "version=2.4.1",
                "name=shop",
                "home=/srv",
                "flags=-x",
                "JAVA_TOOL_OPTIONS=-javaagent:/none.jar",
                "LD_LIBRARY_PATH=/none",
                "CLAVIGER_PERL=none");
        List<String> words = new ArrayList<>(List.of("env", "-i", "JAVA_HOME=" + System.getProperty("java.home")));
        words.addAll(given);
        words.addAll(wrapper(server, "run", "n"));
        words.add("/usr/bin/env");

        Program.Result result = CliPrograms.start(Map.of(), words).await();

        assertThat(result.err()).isEmpty();
        assertThat(result.out().lines().filter(line -> !given.contains(line)))
                .as("what the job gets besides")
                .allMatch(line ->
                        line.matches("(JAVA_HOME|CLAVIGER_(LOCK|TOKEN|KEY|URL)|LOCKED_COMMAND_ID|PWD|SHLVL|_)=.*"));
        assertThat(result.out().lines()).containsAll(given);
    }

    @Test
    void javasSettingsForNamesReachTheWrapper_butNoCommandLine() throws Exception {
        Path hosts = Files.writeString(directory.resolve("the hosts"), "127.0.0.1 lock1.invalid\n");
        List<String> words = new ArrayList<>(List.of(
                "env",
                "SECRET=hidden-words",
                "JAVA_TOOL_OPTIONS=-Xmx1k '-Djdk.net.hosts.file=" + hosts
                        + "' -Djavax.net.ssl.trustStorePassword=hidden-words"));
        wrapper(server, "run", "n").forEach(word -> words.add(word.replace("127.0.0.1", "lock1.invalid")));
        words.addAll(List.of("sh", "-c", "echo runs; read -r line"));

        try (Program run = CliPrograms.startInteractive(directory, words)) {
            await("the job runs").until(() -> !run.isAlive() || run.out().equals("runs\n"));
            assertThat(run.err()).isEmpty();
            String commandLines = Stream.concat(
                            Stream.of(run.handle()), run.handle().descendants())
                    .map(process -> JobFiles.read(Path.of("/proc/" + process.pid() + "/cmdline")))
                    .collect(Collectors.joining("\n"));
            assertThat(commandLines).contains("io.claviger.cli.Main").doesNotContain("hidden-words");
            run.type("\n");
            assertThat(run.status()).isZero();
        }
    }
}

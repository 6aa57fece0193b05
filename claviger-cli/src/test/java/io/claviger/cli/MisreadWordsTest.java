package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.server.TestServer;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no mistyped word becomes a name, and that the advice leads the right way. */
@SuppressWarnings("NullAway.Init") // The fields are set before the tests.
class MisreadWordsTest {
    private static TestServer server;
    private static String url;

    @BeforeAll
    static void start() throws Exception {
        server = TestServer.start();
        url = server.url();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /** Runs words that blanks separate. The character ␣ stands for a blank within a word. */
    private static InProcessCli run(int status, Map<String, String> variables, String line) throws Exception {
        Map<String, String> environment = new HashMap<>(variables);
        environment.put("CLAVIGER_URL", url);
        String[] words = Stream.of(line.split(" ", -1))
                .map(word -> word.replace('␣', ' '))
                .toArray(String[]::new);
        InProcessCli run = InProcessCli.start(new BackendClientFactory(), environment, words);
        assertThat(run.status()).as(line + ": " + run.err()).isEqualTo(status);
        return run;
    }

    private static InProcessCli run(int status, String line) throws Exception {
        return run(status, Map.of(), line);
    }

    private static String refusal(String line) throws Exception {
        InProcessCli run = run(2, line);
        assertThat(run.out()).isEmpty();
        return run.err();
    }

    private static Stream<Arguments> suspectNames() {
        return Stream.of(
                Arguments.of("–no-wait", "dash U+2013 in place of hyphens. Type it again: --no-wait"),
                Arguments.of("—no‑wait", "Type it again: --no-wait"),
                Arguments.of("−−skip", "dash U+2212"),
                Arguments.of("－－skip", "dash U+FF0D"),
                Arguments.of("a\r", "ends with a carriage return"),
                Arguments.of("app\r/job", "contains a carriage return"),
                Arguments.of("\ufeffa", "begins with a byte order mark"),
                Arguments.of("a\u200bb", "U+200B"),
                Arguments.of("a␣", "ends with a space"),
                Arguments.of("a\u00a0b", "non-breaking space"),
                Arguments.of("a␣--skip", "an option in it"),
                Arguments.of("\"a\"", "quotation marks"),
                Arguments.of("“a", "begins with a quotation mark"),
                Arguments.of("jobs/'a'", "ends with a quotation mark"));
    }

    @ParameterizedTest
    @MethodSource("suspectNames")
    void aSuspectNameIsRefused_unlessItIsLiteral(String name, String problem) throws Exception {
        assertThat(refusal("run b " + name + " -- true")).contains(problem, "add --literal");
        try (LockClient client = LockClient.connect(url)) {
            assertThat(client.lock(name.replace('␣', ' ')).tryAcquire()).isPresent();
            run(123, "run --literal --no-wait " + name + " -- true");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "hold %s",
                "why %s",
                "show --json %s",
                "unlock --all %s",
                "history %s",
                "kv get %s",
                "kv put %s v",
                "kv cas %s 0 v",
                "kv delete %s"
            })
    void everyCommandRefusesASuspectName(String line) throws Exception {
        assertThat(refusal(line.replace("%s", "absent\r"))).contains("carriage return", "--literal");
        assertThat(refusal(line.replace("%s", "–json"))).contains("Type it again: --json");
    }

    @Test
    void aPastedOptionIsNoPrefix() throws Exception {
        assertThat(refusal("ls –json")).contains("Type it again: --json");
        assertThat(refusal("kv list –json")).contains("Type it again: --json");
    }

    @Test
    void aNameThatExistsIsNoMistake() throws Exception {
        try (LockClient client = LockClient.connect(url)) {
            assertThat(client.lock("held\r").tryAcquire()).isPresent();
            assertThat(run(0, "why held\r").out()).contains("unlock --all \"$(printf 'held\\015')\"");
            run(0, "unlock --all --now held\r");
        }
        run(0, "kv put --literal key\r 1");
        for (String line : new String[] {"put key\r 2", "get key\r", "list key\r", "delete key\r"}) {
            run(0, "kv " + line);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            --at-least 10 m x          | Write a duration as one word: --at-least 10m
            --wait=10 Minutes x        | --wait 10Minutes
            --wait 10 m --shared x     | --wait 10m
            x --grace 2 s y            | --grace 2s
            --wait 1h 30m x            | --wait 1h30m
            --wait 1h 30 min x         | --wait 1h30min
            --wait 1 month x           | 'month' is not part of --wait
            --no-wait true x           | 'true' is not the value of --no-wait
            --capacity 1 000 x         | '000' is not part of --capacity
            x \\ y                      | only at the end of a line
            --skip No x                | Write --skip alone, or --skip=false
            --shared 1 x               | '1' is not the value of --shared
            --no-wait = true x         | '=' is not the value of --no-wait
            no-wait x                  | Write --no-wait
            x at_least 5m              | Write --at-least
            wait 5 x                   | Write --wait
            capacity=3 x               | Write --capacity
            - skip x                   | '-' would be a lock
            """)
    void aStrayWordIsNoLock_unlessItIsLiteral(String words, String problem) throws Exception {
        assertThat(refusal("run " + words + " -- true")).contains(problem, "add --literal");
        // With a minimum time, the locks would stay taken for the other tests.
        assertThat(run(0, "run --literal " + words.replace("--at-least", "--wait") + " -- true")
                        .err())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "m x",
                "min max",
                "true x",
                "--wait 10 m",
                "--no-wait true",
                "--wait 10s m x",
                "--wait 5min 5min",
                "--no-wait=true true x",
                "--capacity 2 m x",
                "--wait 5 x m y",
                "--wait 30s 41 42",
                "shared x",
                "no-wait",
                "it's␣a–b",
                "日本　語"
            })
    void ordinaryNamesAreTaken(String words) throws Exception {
        assertThat(run(0, "run " + words + " -- true").err()).isEmpty();
    }

    @Test
    void aUnitAsTheLastNameNeedsLiteral() throws Exception {
        assertThat(run(2, "run x --wait 10 m -- true").err()).contains("--wait 10m", "--literal");
        assertThat(run(0, "run --literal x --wait 10 m -- true").err()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            run x ./backup.sh -h             | no command. Write it after '--'
            run x ./backup.sh --help         | no command. Write it after '--'
            run x ./backup.sh -v             | no command. Write it after '--'
            run x git log -h -- file         | Write the whole command after '--'
            run x — ./backup.sh              | dash U+2014 in place of hyphens. Type it again: --
            run -h lock1 x -- true           | --url HOST
            ls -host lock1                   | Did you mean --url?
            kv put k -h                      | Write -- before a value
            kv put k -z                      | Write -- before an argument
            run --no‑wait x -- true          | Type it again: --no-wait
            run --wait\u00a05 x -- true      | joined by the non-breaking or wide space U+00A0
            run --wait␣5 x -- true           | one word with a space
            hold –no-wait x                  | Type it again: --no-wait
            hold --wait 10 m x               | --wait 10m
            kv put --ttl 10 m k v            | --ttl 10m
            unlock --all true x              | 'true' is not the value of --all
            --json ls                        | claviger ls --json
            --skip run x -- true             | claviger run --skip
            run --timeout 5 x -- true        | Did you mean --wait?
            run -w 5 x -- true               | Did you mean --wait?
            run -wait=5 x -- true            | Did you mean --wait?
            run -n x -- true                 | Did you mean --no-wait (or --capacity
            run --nowait x -- true           | Did you mean --no-wait?
            run -E 0 x -- true               | Did you mean --skip?
            run -e x -- true                 | Did you mean --exclusive?
            run -c true x -- true            | -- sh -c
            run --ttl 10 x -- true           | Did you mean --session-ttl?
            run --endpoints=a x -- true      | Did you mean --url?
            run --capactiy 2 x -- true       | Did you mean --capacity?
            hold --skip x                    | Use --no-wait
            ls --timeout 5                   | Did you mean --connect-timeout?
            unlock --force x                 | Did you mean --all?
            kv put --ex 5 k v                | Did you mean --ttl?
            kv set k v                       | Did you mean put?
            kv DEL k                         | Did you mean delete?
            set k v                          | Did you mean kv put?
            release x                        | Did you mean unlock?
            cluster leave a                  | Did you mean remove?
            run --lease 5s x -- true         | the lease must be longer than the grace
            run --session-ttl 9s x -- true   | the session must last twice the grace
            """)
    void theAdviceLeadsTheRightWay(String line, String advice) throws Exception {
        assertThat(refusal(line)).contains(advice);
    }

    @ParameterizedTest
    @ValueSource(strings = {"run -h", "run x --help", "run --skip --help", "-h run", "why x -h", "kv put k v --help"})
    void aRequestForHelpIsAnswered(String line) throws Exception {
        assertThat(run(0, line).out()).contains("Usage: claviger");
    }

    @ParameterizedTest
    @ValueSource(strings = {"–password=sesame", "--password\u00a0sesame", "--password␣sesame", "--pasword=sesame"})
    void aMistypedOptionDoesNotShowItsValue(String word) throws Exception {
        assertThat(refusal("run " + word + " x -- true")).contains("password").doesNotContain("sesame");
    }

    @Test
    void aVariableThatConflictsOrIsIgnoredIsNamed() throws Exception {
        assertThat(run(2, Map.of("CLAVIGER_NO_WAIT", "true"), "run --wait 5s x -- true")
                        .err())
                .contains("--no-wait is set by environment variable CLAVIGER_NO_WAIT");
        assertThat(run(0, Map.of("CLAVIGER_TTL", "1h"), "kv put k v").err())
                .contains("ignoring CLAVIGER_TTL. Write --ttl on the command line");
    }
}

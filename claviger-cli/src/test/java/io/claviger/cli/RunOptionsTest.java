package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.ConnectionSettings;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the options that {@code run} and {@code hold} reject before they open a client. */
class RunOptionsTest {
    private static final ConnectionSettings.ClientFactory NOBODY = connection -> {
        throw new AssertionError("somebody was asked");
    };

    private static void assertRefused(InProcessCli claviger, String... parts) throws Exception {
        assertThat(claviger.status()).as(claviger.err()).isEqualTo(2);
        assertThat(claviger.out()).isEmpty();
        assertThat(claviger.err()).startsWith("claviger").contains(parts).doesNotContain("Exception", "\tat ");
        assertThat(claviger.err().lines().filter(line -> !line.startsWith("Try '")))
                .hasSize(1);
    }

    /** The words of the command line are separated by blanks. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    run                                          | no command. Write it after '--'
                    run a                                        | no command. Write it after '--'
                    run a --                                     | no command. Write it after '--'
                    run -- true                                  | no lock. Write its name before '--'
                    run --no-wait -- true                        | no lock. Write its name before '--'
                    run a b a -- true                            | the name 'a' is given twice
                    run --wait -5s a -- true                     | --wait '-5s' is not a duration such as 500ms, 30s
                    run --wait a -- true                         | --wait 'a' is not a duration
                    run --wait 5x a -- true                      | --wait '5x' is not a duration such as 500ms, 30s
                    run --wait=1,5s a -- true                    | --wait '1,5s' is not a duration
                    run --wait 5s --no-wait a -- true            | --wait cannot be combined with --no-wait
                    run --wait -- true                           | --wait needs a value: --wait 30s
                    run --wait 1s --wait 2s a -- true            | --wait is given twice
                    run --no-wait=maybe a -- true                | --no-wait 'maybe' is not true or false
                    run --no-wait=--shared a -- true             | --no-wait can only be true or false
                    run --shared --exclusive a -- true           | --shared cannot be combined with --exclusive
                    run --shared --permits 1 a -- true           | --permits cannot be combined with --shared
                    run --exclusive --capacity 3 a -- true       | --capacity cannot be combined with --exclusive
                    run --permits 2 a -- true                    | --permits needs --capacity as well
                    run --permits 3 --capacity 2 a -- true       | --permits 3 is more than --capacity 2
                    run --permits 0 --capacity 2 a -- true       | --permits '0' is not a whole number from 1
                    run --capacity 2147483647 a -- true          | --capacity '2147483647' is not a whole number from 1
                    run --capacity -1 a -- true                  | --capacity '-1' is not a whole number from 1
                    run --limit 46341 a -- true                  | --limit '46341' is not a whole number from 1 to 46340
                    run --limit 0 a -- true                      | --limit '0' is not a whole number from 1 to 46340
                    run --limit 2 --capacity 2 a -- true         | --limit cannot be combined with --capacity
                    run --limit 2 --permits 1 a -- true          | --limit cannot be combined with --permits
                    hold --limit 2 --shared a                    | --limit cannot be combined with --shared
                    hold --limit 2 --exclusive a                 | --limit cannot be combined with --exclusive
                    run --limit 2 --one-of x,y a -- true         | --one-of cannot be combined with --limit
                    run --limit 2 --once v1 a -- true            | --once cannot be combined with --limit
                    run --lease 5s a -- true                     | --lease 5s is too short for --grace 5s
                    run --lease 1ms a -- true                    | --lease 1ms is shorter than the minimum, 10ms
                    run --lease 1s --grace 999ms a -- true       | --lease 1s is too short for --grace 999ms
                    run --at-least 0 a -- true                   | --at-least 0 is too short
                    run --session-ttl 4s a -- true               | --session-ttl 4s is too short for --grace 5s
                    run --lease 1h --session-ttl 4s a -- true    | --session-ttl 4s is too short for --grace 5s
                    run --grace x a -- true                      | --grace 'x' is not a duration
                    run --connect-timeout 0 a -- true            | --connect-timeout 0 is too short
                    run --tls-cert x a -- true                   | --tls-cert needs --tls-key as well
                    run --tls-key x a -- true                    | --tls-key needs --tls-cert as well
                    run --tls=false --tls-ca x a -- true         | --tls cannot be false with --tls-ca
                    run --password p --password-file f a -- true | --password-file cannot be combined with --password
                    run --bogus a -- true                        | unknown option --bogus
                    run a\uFFFD -- true                          | the locale cannot represent the name
                    run a -- true \uFFFD                         | the locale cannot represent the argument
                    hold                                         | NAME is missing: claviger hold [options] NAME
                    hold a b                                     | unexpected argument 'b'
                    hold --grace 5s a                            | unknown option --grace
                    --url local: serve                           | unknown option --url
                    --url lock1                                  | no command after --url
                    """)
    void wrongUsageIs2_inOneLine(String words, String message) throws Exception {
        assertRefused(InProcessCli.start(NOBODY, words.split(" ")), message);
    }

    @Test
    void emptyWordsAre2() throws Exception {
        assertRefused(InProcessCli.start(NOBODY, "run", "", "--", "true"), "the name of a lock is empty");
        assertRefused(InProcessCli.start(NOBODY, "run", "a", "--", ""), "the command after '--' is empty");
        assertRefused(InProcessCli.start(NOBODY, "run", "--actor=", "a", "--", "true"), "--actor ");
    }

    @Test
    void variablesCountAsOptions_andAreNamed() throws Exception {
        assertRefused(
                InProcessCli.start(NOBODY, Map.of("CLAVIGER_WAIT", "soon"), "run", "a", "--", "true"),
                "--wait 'soon' is not a duration",
                "(environment variable CLAVIGER_WAIT)");
    }

    @Test
    void theVersionInTheEnvironmentIsNoOption() throws Exception {
        Map<String, String> environment = Map.of("CLAVIGER_VERSION", "0.1.0");
        assertRefused(InProcessCli.start(NOBODY, environment, "run", "a"), "no command");
    }
}

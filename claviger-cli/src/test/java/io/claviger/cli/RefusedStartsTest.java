package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the lines that {@code claviger run} refuses although they could run, and the correct ones that resemble them. */
class RefusedStartsTest {
    private final String url = "local:" + UUID.randomUUID();

    /** Keeps the records between the commands. */
    private final LockClient others = LockClient.connect(url);

    @AfterEach
    void close() {
        others.close();
    }

    /** In the line, {@code ␣} stands for a space within a word. */
    private String claviger(int status, Map<String, String> environment, String line) throws Exception {
        InProcessCli command = InProcessCli.start(
                connection -> LockClient.connect(url),
                environment,
                line.replace(' ', '\n').replace('␣', ' ').split("\n", -1));
        assertThat(command.status()).as(command.err()).isEqualTo(status);
        return command.out() + command.err();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            TZ                | UTC          | --once 0␣3␣*␣*␣* job           | Write --once-per '0 3 * * *'
            TZ                | UTC          | --once @daily job              | Write --once-per @daily
            TZ                | Europe/Berln | --once-per day job             | install tzdata
            TZ                | Europe/Berln | --once-per @daily job          | install tzdata
            TZ                | UTC          | --once-per day limit 10 job    | Write --limit
            TZ                | UTC          | --once v1 job --wait 10 m      | --wait 10m
            TZ                | UTC          | --once v1 --wait 1h 30 m job   | --wait 1h30m
            CLAVIGER_ATMOST   | 1h           | --once-per day job             | Did you mean CLAVIGER_AT_MOST?
            CLAVIGER_WIAT     | 1h           | --once v1 job                  | Did you mean CLAVIGER_WAIT?
            claviger_wait     | 1h           | --once v1 job                  | Did you mean CLAVIGER_WAIT?
            CLAVIGER_JAVA_OPT | -Xmx1g       | --once v1 job                  | Did you mean CLAVIGER_JAVA_OPTS?
            """)
    void O19_aRefusalIsAFailedStart_untilTheCorrectedLineHasRun(
            String variable, String value, String words, String remedy) throws Exception {
        assertThat(claviger(2, Map.of(variable, value), "run " + words + " -- true"))
                .contains(remedy)
                .hasLineCount(1);
        assertThat(claviger(1, Map.of(), "once check job"))
                .containsPattern("job +failed")
                .contains(remedy);

        String corrected =
                words.contains("v1") ? "--once v1" : "--once-per " + (words.contains("@") ? "@daily" : "day");
        claviger(0, Map.of("TZ", "UTC"), "run " + corrected + " job -- true");
        claviger(0, Map.of(), "once check job");
    }

    @Test
    void O19_aScheduleAsTheKeyIsReportedAlthoughItHasRunOnce() throws Exception {
        claviger(0, Map.of(), "run --literal --once @daily job -- true");
        claviger(0, Map.of(), "once check job");
        claviger(2, Map.of(), "run --once @daily job -- true");
        assertThat(claviger(1, Map.of(), "once check job")).contains("never again");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            TZ                     | UTC                 | --literal --once 0␣3␣*␣*␣*
            TZ                     | UTC                 | --once @emily
            TZ                     | Etc/UTC             | --once-per day
            TZ                     | Etc/GMT             | --once-per day
            TZ                     | JST-9               | --once-per day
            TZ                     | Europe/Berlin       | --once-per hour
            TZ                     | Europe/Berlin       | --once v1
            CLAVIGER_PORT          | tcp://10.0.0.1:7654 | --once v1
            CLAVIGER_ATTEMPT       | 2                   | --once v1
            CLAVIGER_ONCE_KEY      | v0                  | --once v1
            CLAVIGER_OF_NEXT_YEAR  | 1                   | --once v1
            CLAVIGER_TEXT_PROT     | 1                   | --once v1
            claviger_wait          | 1h                  | --once v1 --wait 1h
            """)
    void aCorrectLineRunsInSilence_evenWithoutTzdata(String variable, String value, String words, @TempDir Path empty)
            throws Exception {
        assertThat(claviger(1, Map.of(variable, value, "TZDIR", empty.toString()), "run " + words + " job -- false"))
                .isEmpty();
    }

    @Test
    void otherCommandsRefuseAMisspelledVariableToo_butPrintTheirHelp() throws Exception {
        Map<String, String> environment = Map.of("CLAVIGER_URI", "lock1");
        assertThat(claviger(2, environment, "once ls")).contains("Did you mean CLAVIGER_URL?");
        assertThat(claviger(0, environment, "once ls --help")).contains("claviger once ls");
    }
}

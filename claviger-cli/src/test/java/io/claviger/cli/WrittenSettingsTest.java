package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.UnavailableException;
import io.claviger.cli.command.ConnectionSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the forms that people know from the configuration files of other programs. */
class WrittenSettingsTest {
    private static final String WARNING = "looks like a placeholder";

    private final Path home;
    private final Path folder;
    private final List<ConnectionSettings> opened = new ArrayList<>();

    WrittenSettingsTest(@TempDir Path directory) throws Exception {
        home = directory.resolve("a b+c");
        folder = Files.createDirectories(home.resolve(".config/claviger"));
    }

    private InProcessCli run(String... words) throws Exception {
        InProcessCli run = InProcessCli.start(
                connection -> {
                    opened.add(connection);
                    throw new UnavailableException("there is no server");
                },
                Map.of("HOME", home.toString()),
                words);
        run.status();
        return run;
    }

    private InProcessCli client(String yaml) throws Exception {
        Files.writeString(folder.resolve("client.yaml"), yaml);
        return run("watch", "nightly");
    }

    private InProcessCli server(String yaml) throws Exception {
        Path file = Files.writeString(folder.resolve("server.yaml"), yaml);
        return run("serve", "--config", file.toString(), "--print-config");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"${SECRET}", "${SECRET:-x}", "$(SECRET)", "'{{ .Values.SECRET }}'", "$SECRET", "'%SECRET%'"})
    void aPlaceholderAsPasswordStopsAServer_andWarnsAClient_withoutShowingIt(String value) throws Exception {
        InProcessCli server = server("password: " + value);
        assertThat(server.status()).isEqualTo(2);
        assertThat(server.err()).contains("server.yaml, line 1", WARNING).doesNotContain("SECRET");
        assertThat(client("password: " + value).err())
                .contains("client.yaml, line 1", WARNING)
                .doesNotContain("SECRET");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"app:${SECRET}@db/shop", "app@db/shop?password=$(SECRET)", "app:a@db/shop?sslpassword={{S}}"})
    void soDoesOneInAUrl(String url) throws Exception {
        assertThat(client("url: postgresql://" + url).err()).contains(WARNING);
    }

    @Test
    void otherPasswordsAndPasswordFilesGetNone() throws Exception {
        Files.writeString(folder.resolve("password"), "${SECRET}");
        for (String line : List.of("password: pa${s}word", "password: $2a$10$abc", "password-file: password")) {
            assertThat(server(line).err() + client(line).err()).doesNotContain(WARNING);
        }
    }

    @Test
    void theDoctorFindsPlaceholdersInBothFiles() throws Exception {
        server("password: ${A}\nvolatile: true\ntext-port: 0\ngrpc-port: off\nhttp-port: off");
        client("password: ${B}\nconnect-timeout: 1ms\nurl: claviger+unix:" + home.resolveSibling("no.sock"));
        assertThat(run("doctor").out().replaceAll("\\s+", " "))
                .contains("--password is invalid: it " + WARNING, "client.yaml, line 1) " + WARNING);
    }

    @Test
    void ordinaryFormsAreRead() throws Exception {
        InProcessCli server = server(
                "trusted-proxy:\n  - 10.0.0.1\n  - 10.1.0.0/16\nlog-level: WARNING\ntext-port:\t7000\t# usual\n");
        assertThat(server.out())
                .as(server.err())
                .contains("'10.0.0.1,10.1.0.0/16'", "text-port: 7000", "log-level: WARNING");
    }

    @Test
    void aFileInAUrlStartsFromTheDirectoryOfTheConfiguration() throws Exception {
        Path file = Files.writeString(folder.resolve("secret"), "x");
        client("url: claviger://lock1?password-file=secret&label=secret");
        assertThat(opened.get(0).backend().url())
                .endsWith(
                        "?password-file=" + file.toString().replace("+", "%2B").replace(" ", "%20") + "&label=secret");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            password: {{ secret }} | placeholder of a template
            <<: {text-port: 7000}  | Write each option in a line of its own
            log-level: loud        | error, warn, info, debug
            """)
    void otherFormsAreRefusedWithARemedy(String line, String remedy) throws Exception {
        InProcessCli server = server(line);
        assertThat(server.status()).isEqualTo(2);
        assertThat(server.err()).contains(remedy);
    }
}

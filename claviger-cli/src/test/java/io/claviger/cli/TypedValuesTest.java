package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.UnavailableException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.ServerBackend;
import io.claviger.cli.options.ConfigFileReader;
import io.claviger.client.RemoteConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives the commands options, variables and files as people type and save them. */
class TypedValuesTest {
    private final Map<String, String> environment = new HashMap<>();
    private final List<RemoteConfig> opened = new ArrayList<>();

    @TempDir
    private Path home;

    private InProcessCli run(String... words) throws Exception {
        environment.putIfAbsent("HOME", home.toString());
        ConnectionSettings.ClientFactory opener = connection -> {
            opened.add(((ServerBackend) connection.backend()).config(connection));
            throw new UnavailableException("there is no server");
        };
        InProcessCli run = InProcessCli.start(opener, environment, words);
        run.status();
        return run;
    }

    private RemoteConfig client() throws Exception {
        InProcessCli run = run("run", "nightly", "--", "true");
        assertThat(run.status()).as(run.err()).isEqualTo(125);
        return opened.get(opened.size() - 1);
    }

    private Path write(String name, String content) throws Exception {
        return Files.writeString(
                Files.createDirectories(home.resolve(".config/claviger")).resolve(name), content);
    }

    private InProcessCli printConfig(String content) throws Exception {
        write("server.yaml", content);
        return run("serve", "--config=~/.config/claviger/server.yaml", "--print-config");
    }

    private static void assertRefused(InProcessCli run, String... parts) throws Exception {
        assertThat(run.status()).as(run.out()).isEqualTo(2);
        assertThat(run.err()).contains(parts);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            claviger:7000                  | [claviger:7000]
            local:7000                     | [local:7000]
            a:1/                           | [a:1]
            a:1/?tls=OFF                   | [a:1]
            [::1]:1/                       | [[::1]:1]
            a:1 , b                        | [a:1, b:7654]
            "a:1"                          | [a:1]
            'a:1', 'b:2'                   | [a:1, b:2]
            claviger://a/, claviger://b:2/ | [a:7654, b:2]
            """)
    void formsOfTheUrl(String url, String servers) throws Exception {
        environment.put("CLAVIGER_URL", "\uFEFF" + url + " \r");
        assertThat(client().servers()).hasToString(servers);
    }

    @ParameterizedTest
    @ValueSource(strings = {"url: a, b:2", "url: [a, 'b:2']", "url:\r\n  - a\r\n  - b:2\r\n", "\uFEFFurl: 'a,b:2'"})
    void listsOfServersInClientYml(String content) throws Exception {
        Path file = write("client.yml", content);
        assertThat(client().servers()).hasToString("[a:7654, b:2]");
        Files.writeString(file, content.replace("\uFEFF", ""), StandardCharsets.UTF_16);
        assertRefused(run("run", "nightly", "--", "true"), "is not UTF-8. Save it");
    }

    @Test
    void aHiddenOrBrokenClientFileIsNamed() throws Exception {
        Path hidden = write("client.yml", "url: b");
        Path file = write("client.yaml", "url: a");
        assertRefused(run("run", "nightly", "--", "true"), "Keep only one");
        Files.delete(hidden);
        Files.delete(file);
        Files.createSymbolicLink(file, home.resolve("missing"));
        assertRefused(run("run", "nightly", "--", "true"), file + ": no such file");
    }

    @Test
    void doctorSaysWhichConfigurationItFinds() throws Exception {
        // A wrong URL keeps the command from waiting for a server.
        String url = "--url=claviger://";
        assertThat(run("doctor", url).out()).contains("No configuration: found no client.yaml in " + home);
        write("client.yml", "label: a");
        write("server.yml", "text-prot: 1");
        assertThat(run("doctor", url).out()).contains("client.yml can be read", "server.yml, line 1: unknown key");
        write("client.yaml", "label: a");
        assertThat(run("doctor", url).out()).containsPattern("(?s)FAULT .*both .*client.yml.*text-prot");
    }

    @Test
    void variablesOfAFileWithWindowsLineEnds() throws Exception {
        write("password", "\uFEFFsesame \r\n\r\n");
        environment.putAll(Map.of(
                "CLAVIGER_PASSWORD_FILE", "\"~/.config/claviger/password\"\r",
                "CLAVIGER_CONNECT_TIMEOUT", "1m 30s\r",
                "CLAVIGER_NO_WAIT", "1\r",
                "CLAVIGER_TLS_CA", "\r",
                "CLAVIGER_LABEL", "night shift\r"));
        RemoteConfig config = client();
        assertThat(config.password()).contains("sesame");
        assertThat(config.connectTimeout()).hasSeconds(90);
        assertThat(config.label()).isEqualTo("night shift");
        environment.putAll(Map.of("CLAVIGER_PASSWORD_FILE", "", "CLAVIGER_PASSWORD", "other\r"));
        assertThat(client().password()).contains("other");
        environment.put("\uFEFFCLAVIGER_URL", "a");
        assertThat(run("run", "nightly", "--", "true").err()).contains("variable '\\ufeffCLAVIGER_URL'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://localhost:3145", "tcp://a:1", "a:port"})
    void anotherUrlGetsTheFormOfAServer(String url) throws Exception {
        assertRefused(
                InProcessCli.start(new BackendClientFactory(), "run", "--url", url, "nightly", "--", "true"),
                "Write HOST:PORT (by default the port is 7654)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            volatile: Yes                              | volatile: true
            http-port: false                           | http-port: off
            http-port: OFF                             | http-port: off
            http-port:\u00a01                           | http-port: 1
            http-port: 0                               | http-port: 0
            ipc-socket: no                             | ipc-socket: off
            listen: '::1 '                             | listen: '::1'
            {node: a, cluster: [a=x, b=y, c=z]}        | cluster: 'a=x,b=y,c=z'
            {node: a, cluster: {a: x, b: y, c: 'z:1'}} | cluster: 'a=x,b=y,c=z:1'
            """)
    void formsOfTheServersFile_arePrintedSoThatTheyAreReadBack(String content, String line) throws Exception {
        InProcessCli first = printConfig(content);
        assertThat(first.out().lines()).as(first.err()).contains(line);
        assertThat(printConfig(first.out()).out()).isEqualTo(first.out());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            listen: 127.0.0.1:25001 | --text-port
            listen: '[::1]:25001'   | --text-port
            http-port: true         | is not a port
            data-dir: ~             | a ~ alone means no value
            data-dir: '%h/data'     | has the placeholder '%h'
            data-dir: '/srv/data '  | ends with a space
            tls-key: ${DIR}/key.pem | has the placeholder '${DIR}'
            cluster: []             | has no value
            """)
    void doubtsInTheServersFileAreNamed(String content, String message) throws Exception {
        assertRefused(printConfig(content), message, "server.yaml, line 1");
    }

    @Test
    void aLiteralTildeWithDataStopsTheServer() throws Exception {
        assertThat(printConfig("data-dir: ~/data").out().lines())
                .contains("data-dir: "
                        + ConfigFileReader.yaml(home.resolve("data").toString()));
        Path literal = Files.createDirectories(home.resolve(".config/claviger/~/data"));
        Files.createFile(literal.resolve("claviger.properties"));
        assertRefused(printConfig("data-dir: ~/data"), "'" + literal + "'", "'" + home.resolve("data") + "'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLAVIGER_DATA_DIR", "XDG_STATE_HOME", "HOME"})
    void aDataDirectoryWithStrayCharactersIsRefused(String variable) throws Exception {
        for (String text : List.of(home + "\r", home + " ", "\"" + home + "\"")) {
            environment.put(variable, text);
            assertRefused(run("serve", "--print-config"), variable);
            assertRefused(run("backup", home.resolve("backup").toString()), variable);
        }
    }
}

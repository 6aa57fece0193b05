package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.UnavailableException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the files {@code client.yaml} of the user and of the host. */
class ClientFilesTest {
    @TempDir
    private Path home;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path userFile;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path hostFile;

    private final List<ConnectionSettings> opened = new ArrayList<>();

    @BeforeEach
    void createFolders() throws Exception {
        userFile = Files.createDirectories(home.resolve(".config/claviger")).resolve("client.yaml");
        hostFile = Files.createDirectories(home.resolve("host")).resolve("client.yaml");
    }

    private InProcessCli run(Map<String, String> environment, String... options) throws Exception {
        Map<String, String> all = new HashMap<>(environment);
        all.put("HOME", home.toString());
        List<String> words = new ArrayList<>(List.of("run"));
        words.addAll(List.of(options));
        words.addAll(List.of("nightly", "--", "true"));
        InProcessCli run = InProcessCli.start(
                connection -> {
                    opened.add(connection);
                    throw new UnavailableException("there is no server");
                },
                all,
                words.toArray(String[]::new));
        run.status();
        return run;
    }

    private String url(Map<String, String> environment, String... options) throws Exception {
        assertThat(run(environment, options).status()).isEqualTo(125);
        return opened.get(opened.size() - 1).backend().url();
    }

    @Test
    void theFirstSourceWins() throws Exception {
        assertThat(url(Map.of())).isEqualTo("claviger://localhost:7654");
        Files.writeString(hostFile, "url: of-host\n");
        assertThat(url(Map.of())).isEqualTo("claviger://of-host");
        Files.writeString(userFile, "url: of-user\n");
        assertThat(url(Map.of())).isEqualTo("claviger://of-user");
        Map<String, String> variable = Map.of("CLAVIGER_URL", "of-variable");
        assertThat(url(variable)).isEqualTo("claviger://of-variable");
        assertThat(url(variable, "--url", "of-line")).isEqualTo("claviger://of-line");
    }

    @Test
    void anEmptyFileIsNamedIfNoServerResponds() throws Exception {
        Files.writeString(userFile, "# url: lock1\n");
        InProcessCli status = InProcessCli.start(
                new BackendClientFactory(),
                Map.of("HOME", home.toString()),
                "status",
                "--url",
                "127.0.0.1:" + FreePorts.next());
        assertThat(status.result().err()).contains("The file " + userFile + " is empty");
    }

    @Test
    void anOptionReplacesThoseThatBelongToIt() throws Exception {
        Files.writeString(hostFile, "url: lock1\ntls-ca: ca.pem\npassword-file: password\n");
        assertThat(run(Map.of()).status()).isEqualTo(125);
        assertThat(opened.get(0).options().secretFiles()).containsExactly(hostFile.resolveSibling("password"));
        assertThat(run(Map.of("CLAVIGER_PASSWORD", "x"), "--tls=false").status())
                .isEqualTo(125);
        assertThat(opened.get(1).options().secretFiles()).isEmpty();
        Files.writeString(userFile, "password-file: mine\n");
        assertThat(url(Map.of())).isEqualTo("claviger://lock1");
        assertThat(opened.get(2).options().secretFiles()).containsExactly(userFile.resolveSibling("mine"));
        assertThat(url(Map.of(), "--url", "dynamodb:locks")).isEqualTo("dynamodb:locks");
        assertThat(opened.get(3).options().secretFiles()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    ulr: lock1           | line 1: unknown key 'ulr'. Did you mean url?
                    text-port: 7         | line 1: unknown key 'text-port'; known are url, password-file
                    url                  | line 1: is not a mapping
                    url:                 | line 1: key 'url' has no value. Write one after the colon
                    'url: a: b'          | line 1: is not YAML
                    connect-timeout: x   | --connect-timeout 'x' is not a duration such as 500ms
                    tls-cert: client.pem | --tls-cert needs --tls-key as well
                    """)
    void aWrongFileIsNamedInOneLine(String content, String message) throws Exception {
        Files.writeString(userFile, content);
        InProcessCli run = run(Map.of());
        assertThat(run.status()).isEqualTo(2);
        assertThat(run.err().lines().filter(line -> !line.startsWith("Try '")))
                .singleElement()
                .asString()
                .contains(userFile + ", line 1", message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            url: lock1,lock2                  | LOCK2:7000                             | true
            url: localhost                    | claviger://127.0.0.1:7654              | true
            url: lock1                        | other                                  | false
            url: lock1                        | lock1,other                            | false
            url: lock1;tls-ca: ca.pem         | other                                  | true
            url: lock1;tls: true              | other                                  | false
            label: without a URL              | other                                  | true
            url: postgresql://app@db1/shop    | jdbc:postgresql://db1:6432/other       | true
            url: postgresql://app@db1/shop    | postgresql://app@db2/shop              | false
            url: postgresql://app@db1/shop    | postgresql://app@db1/shop?host=db2     | false
            """)
    void thePasswordGoesOnlyToTheServersOfItsFile(String content, String url, boolean isSent) throws Exception {
        Files.writeString(hostFile, content.replace(';', '\n') + "\npassword-file: password\n");
        url(Map.of(), "--url", url);
        Files.writeString(userFile, "url: " + url + "\n");
        url(Map.of());
        assertThat(opened).allMatch(each -> each.options().secretFiles().isEmpty() != isSent);
    }

    @Test
    void theCaOfTheFileCountsOnlyWhileItIsUsed() throws Exception {
        Files.writeString(userFile, "url: lock1\ntls-ca: ca.pem\npassword-file: password\n");
        url(Map.of(), "--url", "other", "--tls=false");
        assertThat(opened.get(0).options().secretFiles()).isEmpty();
        url(Map.of(), "--url", "other", "--tls-ca", "another.pem");
        assertThat(opened.get(1).options().secretFiles()).isEmpty();
        url(
                Map.of(),
                "--url",
                "other",
                "--tls-ca",
                userFile.resolveSibling("ca.pem").toString());
        assertThat(opened.get(2).options().secretFiles()).isNotEmpty();
    }

    @Test
    void twoFilesInOneDirectoryAreRefused() throws Exception {
        Files.writeString(userFile, "url: lock1\n");
        Files.writeString(userFile.resolveSibling("client.yml"), "url: lock2\n");
        InProcessCli run = run(Map.of());
        assertThat(run.status()).isEqualTo(2);
        assertThat(run.err()).contains(userFile + " and client.yml. Keep only one");
        assertThat(opened).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ls", "kv get a", "once check", "watch a", "run a -- true"})
    void aPasswordInPlainTextIsRefused(String line) throws Exception {
        Files.writeString(userFile, "url: lock1.invalid\npassword: secret\n");
        InProcessCli run =
                InProcessCli.start(new BackendClientFactory(), Map.of("HOME", home.toString()), line.split(" ", -1));
        assertThat(run.status()).isEqualTo(2);
        assertThat(run.err()).contains("the password would go to lock1.invalid in plain text");
    }
}

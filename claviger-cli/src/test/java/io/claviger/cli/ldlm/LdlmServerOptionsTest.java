package io.claviger.cli.ldlm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.claviger.cli.options.BadOptionException;
import io.claviger.wire.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.event.Level;
import picocli.CommandLine.ParameterException;

class LdlmServerOptionsTest {
    private static final Path USUAL_SOCKET = Path.of("/tmp/ldlm-ipc.sock");

    @TempDir
    private Path folder;

    private static LdlmServerOptions read(Map<String, String> environment, String... args) {
        return LdlmServerOptions.read(args, environment);
    }

    private static String text(Map<String, String> environment, String... args) {
        return read(environment, args).requestedText().orElseThrow();
    }

    private static String problem(String... args) {
        return LdlmServerOptions.problem(catchThrowableOfType(ParameterException.class, () -> read(Map.of(), args)));
    }

    private String file(String name, String content) throws Exception {
        return Files.writeString(folder.resolve(name), content).toString();
    }

    @Test
    void defaults() {
        LdlmServerOptions options = read(Map.of());
        assertThat(options.listenAddress).isEqualTo("localhost:3144");
        assertThat(options.restListenAddress).isEmpty();
        assertThat(options.ipcSocketFile).isEqualTo(USUAL_SOCKET);
        assertThat(options.keepaliveInterval).isEqualTo(Duration.ofMinutes(1));
        assertThat(options.keepaliveTimeout).isEqualTo(Duration.ofSeconds(10));
        assertThat(options.restSessionTimeout).isEqualTo(Duration.ofMinutes(10));
        assertThat(options.defaultLockTimeout).isEqualTo(Duration.ofMinutes(10));
        assertThat(options.noClearOnDisconnect).isFalse();
        assertThat(options.clientCertVerify).isFalse();
        assertThat(options.logLevel).isEqualTo(Level.INFO);
        assertThat(options.password).isEmpty();
        assertThat(new Path[] {
                    options.stateFile, options.tlsCert, options.tlsKey, options.clientCa, options.passwordFile
                })
                .containsOnlyNulls();
        assertThat(options.requestedText()).isEmpty();
    }

    @Test
    void everyOption_onTheCommandLine() {
        LdlmServerOptions options = read(
                Map.of(),
                ("--log_level debug --listen_address a:1 --keepalive_interval 2m --keepalive_timeout 3s"
                                + " --lock_gc_interval 1h --lock_gc_min_idle 1m --default_lock_timeout 5m"
                                + " --no_clear_on_disconnect --shards 32 --ipc_socket_file s --rest_listen_address b:2"
                                + " --rest_session_timeout 4m --tls_cert c --tls_key k --client_cert_verify --client_ca ca"
                                + " --password p --state_file d")
                        .split(" "));
        assertThat(options.logLevel).isEqualTo(Level.DEBUG);
        assertThat(options.listenAddress).isEqualTo("a:1");
        assertThat(options.keepaliveInterval).isEqualTo(Duration.ofMinutes(2));
        assertThat(options.keepaliveTimeout).isEqualTo(Duration.ofSeconds(3));
        assertThat(options.defaultLockTimeout).isEqualTo(Duration.ofMinutes(5));
        assertThat(options.noClearOnDisconnect).isTrue();
        assertThat(options.ipcSocketFile).isEqualTo(Path.of("s"));
        assertThat(options.restListenAddress).isEqualTo("b:2");
        assertThat(options.restSessionTimeout).isEqualTo(Duration.ofMinutes(4));
        assertThat(options.tlsCert).isEqualTo(Path.of("c"));
        assertThat(options.tlsKey).isEqualTo(Path.of("k"));
        assertThat(options.clientCertVerify).isTrue();
        assertThat(options.clientCa).isEqualTo(Path.of("ca"));
        assertThat(options.password).isEqualTo("p");
        assertThat(options.stateFile).isEqualTo(Path.of("d"));
        assertThat(read(Map.of(), "--password_file", "pf").passwordFile).isEqualTo(Path.of("pf"));
    }

    @Test
    void shortOptions_inAllTheirForms() {
        LdlmServerOptions options =
                read(Map.of(), "-v=warn", "-nl", ":1", "-k2m", "-t", "3s", "-g1h", "-m1m", "-d=5m", "-r", "b:2", "--");
        assertThat(options.logLevel).isEqualTo(Level.WARN);
        assertThat(options.noClearOnDisconnect).isTrue();
        assertThat(options.listenAddress).isEqualTo(":1");
        assertThat(options.keepaliveInterval).isEqualTo(Duration.ofMinutes(2));
        assertThat(options.keepaliveTimeout).isEqualTo(Duration.ofSeconds(3));
        assertThat(options.defaultLockTimeout).isEqualTo(Duration.ofMinutes(5));
        assertThat(options.restListenAddress).isEqualTo("b:2");
    }

    @Test
    void theLastOfSeveralValuesCounts() {
        LdlmServerOptions options = read(Map.of(), "-n", "--no_clear_on_disconnect=false", "-l", "a:1", "-l=a:2");
        assertThat(options.noClearOnDisconnect).isFalse();
        assertThat(options.listenAddress).isEqualTo("a:2");
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0",
        "1ns, 1",
        "3us, 3000",
        "3\u00b5s, 3000",
        "3\u03bcs, 3000",
        "1.5ms, 1500000",
        ".5s, 500000000",
        "1.s, 1000000000",
        "1m30s, 90000000000",
        "1.5h, 5400000000000",
        "1h2m3s4ms, 3723004000000",
        "30s1m, 90000000000",
        "1d, 86400000000000",
        "9m 58s, 598000000000"
    })
    void durations(String text, long nanos) {
        assertThat(read(Map.of(), "-k", text).keepaliveInterval).isEqualTo(Duration.ofNanos(nanos));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10", "1m30", "-1s", "s", ".s", "1y", "1 5s", "1..5s", "99999999999h"})
    void wrongDurations(String text) {
        assertThat(problem("-k", text))
                .startsWith("Invalid value for option '--keepalive_interval': '" + text + "' is ");
    }

    @Test
    void aWrongDurationOfAnyLength_costsNothing() {
        assertThat(problem("-k", "1".repeat(60_000) + "x")).contains("is not a duration");
        assertThat(problem("-k", "1s".repeat(30_000))).contains("is not a duration");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--nonsense | unknown option --nonsense",
                "--nonsense=secret | unknown option --nonsense",
                "-phunter2 | unknown option -p",
                "-nphunter2 | unknown option -p",
                "--password | Missing required parameter for option '--password' (TEXT)",
                "-l | Missing required parameter for option '--listen_address' (HOST:PORT)",
                "--rest_session_timeout=10ms | Invalid value for option '--rest_session_timeout': '10ms' is shorter than 1s",
                "-d 0 | Invalid value for option '--default_lock_timeout': '0' is shorter than 1s",
                "--shards x | Invalid value for option '--shards': 'x' is not a long",
                "-n=maybe | Invalid value for option '--no_clear_on_disconnect': 'maybe' is not true or false",
                "-n true | unexpected argument; an option that is true or false takes its value as --option=value",
                "-- secret | unexpected argument; an option that is true or false takes its value as --option=value",
                "--password a --password_file b | --password and --password_file exclude each other"
            })
    void wrongCommandLine_isOneLineWithoutSecrets(String args, String message) {
        assertThat(problem(args.split(" "))).isEqualTo(message);
    }

    @Test
    void aPasswordMayLookLikeAnythingElse() {
        for (String password : List.of("-n", "--help", "@file", "${sys:user.home}", "a=b", "'a'", "\"a\"", "a\\b ")) {
            assertThat(read(Map.of(), "--password", password).password).isEqualTo(password);
            assertThat(read(Map.of("LDLM_PASSWORD", password)).password).isEqualTo(password);
        }
    }

    @Test
    void help_winsOverAWrongEnvironment() {
        assertThat(text(Map.of("LDLM_SHARDS", "x"), "-h"))
                .startsWith("Command usage:\n")
                .contains("-d, --default_lock_timeout=TIME", "(default: localhost:3144)")
                .isEqualTo(text(Map.of(), "--help"));
    }

    @Test
    void version() {
        assertThat(text(Map.of(), "--version"))
                .isEqualTo("Version: " + Version.number() + "\nCommit: none\nBuilt: unknown\n")
                .isEqualTo(text(Map.of("LDLM_VERSION", "T")));
    }

    @Test
    void commandLineFirst_thenEnvironment_thenFile_thenDefault() throws Exception {
        String file = file("c.yaml", "listen_address: file:1\nkeepalive_timeout: 11s\npassword: file\nshards: 8\n");
        Map<String, String> environment = Map.of("LDLM_LISTEN_ADDRESS", "env:1", "LDLM_KEEPALIVE_TIMEOUT", "12s");
        LdlmServerOptions options = read(environment, "--config_file", file, "-l", "flag:1");
        assertThat(options.listenAddress).isEqualTo("flag:1");
        assertThat(options.keepaliveTimeout).isEqualTo(Duration.ofSeconds(12));
        assertThat(options.password).isEqualTo("file");
        assertThat(options.keepaliveInterval).isEqualTo(Duration.ofMinutes(1));
        assertThat(read(Map.of("LDLM_CONFIG_FILE", file)).password).isEqualTo("file");
    }

    @Test
    void emptyVariable_countsAsUnset_butAnEmptyArgumentOrEntryIsAValue() throws Exception {
        assertThat(read(Map.of("LDLM_IPC_SOCKET_FILE", "")).ipcSocketFile).isEqualTo(USUAL_SOCKET);
        assertThat(read(Map.of("TMPDIR", "/x", "LDLM_IPC_SOCKET_FILE", "<platform specific>")).ipcSocketFile)
                .isEqualTo(Path.of("/x/ldlm-ipc.sock"));
        assertThat(read(Map.of(), "--ipc_socket_file", "").ipcSocketFile).isNull();
        assertThat(read(Map.of(), "-c", file("c.yml", "ipc_socket_file: ''")).ipcSocketFile)
                .isNull();
        assertThat(read(Map.of("LDLM_PASSWORD", "x"), "--password=").password).isEmpty();
    }

    @Test
    void wrongVariable_isNamed_andUnknownOnesAreIgnored() {
        assertThatThrownBy(() -> read(Map.of("LDLM_NO_CLEAR_ON_DISCONNECT", "maybe")))
                .isInstanceOf(BadOptionException.class)
                .hasMessage("environment variable LDLM_NO_CLEAR_ON_DISCONNECT: Invalid value for option"
                        + " '--no_clear_on_disconnect': 'maybe' is not true or false");
        assertThat(read(Map.of("LDLM_PORT", "tcp://10.0.0.1:3144")).logLevel).isEqualTo(Level.INFO);
        assertThat(read(Map.of("LDLM_NO_CLEAR_ON_DISCONNECT", "1")).noClearOnDisconnect)
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "c.yaml | nonsense: 1           | , line 1: unknown key 'nonsense'; known are client_ca, client_cert_verify,",
                "c.json | {\"nonsense\": 1}     | , line 1: unknown key 'nonsense'; known are client_ca, client_cert_verify,",
                "c.yml  | help: true            | , line 1: unknown key 'help'; ",
                "c.yml  | config_file: x.yml    | , line 1: unknown key 'config_file'; ",
                "c.yml  | shards: x             | , line 1: Invalid value for option '--shards': 'x' is not a long",
                "c.yml  | keepalive_timeout: 10 | , line 1: Invalid value for option '--keepalive_timeout': '10' is not a",
                "c.yml  | password:             | , line 1: key 'password' has no value",
                "c.json | {\"password\": null}  | , line 1: key 'password' has no value",
                "c.yml  | - a                   | , line 1: is not a mapping",
                "c.json | {                     | , line 1: is not JSON",
                "c.toml | shards = 1            | , line 1: is not a mapping"
            })
    void wrongEntry_isNamed(String name, String content, String message) throws Exception {
        String file = file(name, content);
        assertThatThrownBy(() -> read(Map.of(), "-c", file))
                .isInstanceOf(BadOptionException.class)
                .hasMessageContaining(file + message)
                .message()
                .hasLineCount(1);
    }

    @Test
    void variablesAreReadAsEverywhere() {
        LdlmServerOptions options = read(Map.of(
                "HOME", "/ada",
                "LDLM_STATE_FILE", "~/state",
                "LDLM_TLS_KEY", "\"$HOME/key.pem\"\r",
                "LDLM_LISTEN_ADDRESS", "\"a:1\"\r",
                "LDLM_LOG_LEVEL", "warn\r",
                "LDLM_NO_CLEAR_ON_DISCONNECT", "yes\r"));
        assertThat(options.stateFile).hasToString("/ada/state");
        assertThat(options.tlsKey).hasToString("/ada/key.pem");
        assertThat(options.listenAddress).isEqualTo("a:1");
        assertThat(options.logLevel).isEqualTo(Level.WARN);
        assertThat(options.noClearOnDisconnect).isTrue();
        assertThatThrownBy(() -> read(Map.of("LDLM_STATE_FILE", "/state\r")))
                .hasMessageContainingAll("LDLM_STATE_FILE", "ends with a carriage return");
    }

    @Test
    void missingFile_isNamed() {
        String missing = folder.resolve("none.yaml").toString();
        assertThatThrownBy(() -> read(Map.of(), "-c", missing))
                .hasMessage("configuration file " + missing + ": no such file");
    }

    @Test
    void json_withTabsAndNumbersAndTruthValues() throws Exception {
        String file = file(
                "c.JSON",
                "{\n\t\"listen_address\":\t\"a:1\",\n\t\"shards\": 4,\n\t\"no_clear_on_disconnect\": true,\n\t"
                        + "\"password\": \"sl\\u00fcsch\\/el\"\n}\n");
        LdlmServerOptions options = read(Map.of(), "-c", file);
        assertThat(options.listenAddress).isEqualTo("a:1");
        assertThat(options.noClearOnDisconnect).isTrue();
        assertThat(options.password).isEqualTo("sl\u00fcsch/el");
    }

    @Test
    void environmentTemplate_hasAllOptionsByName_andIsAccepted() {
        String template = text(Map.of("LDLM_PASSWORD", "s3cret"), "--print_env_template", "-l", "a:\"1");
        assertThat(template)
                .startsWith("# ")
                .contains(
                        "# Address of gRPC (default: localhost:3144).\nLDLM_LISTEN_ADDRESS=\"a:\\\"1\"\n",
                        "LDLM_KEEPALIVE_INTERVAL=\"1m\"\n",
                        "LDLM_IPC_SOCKET_FILE=\"<platform specific>\"\n",
                        "LDLM_PASSWORD=\"\"\n")
                .doesNotContain("s3cret", "LDLM_HELP", "LDLM_PRINT");
        Map<String, String> environment = new HashMap<>();
        text(Map.of(), "--print_env_template")
                .lines()
                .filter(line -> line.startsWith("LDLM_"))
                .forEach(line -> {
                    int equals = line.indexOf('=');
                    environment.put(line.substring(0, equals), line.substring(equals + 2, line.length() - 1));
                });
        assertThat(environment).hasSize(21);
        assertThat(read(environment).listenAddress).isEqualTo("localhost:3144");
    }

    @Test
    void yamlTemplate_isAccepted_andGivesTheSame() throws Exception {
        String template = text(Map.of("LDLM_PASSWORD", "s3cret"), "--print_yaml_template", "-l", "o'brien:1", "-n");
        assertThat(template)
                .contains("# Keep the locks of a client when it disconnects.\nno_clear_on_disconnect: true\n")
                .doesNotContain("s3cret", "config_file");
        String file = file("t.yaml", template);
        LdlmServerOptions options = read(Map.of(), "-c", file);
        assertThat(options.listenAddress).isEqualTo("o'brien:1");
        assertThat(options.noClearOnDisconnect).isTrue();
        assertThat(options.ipcSocketFile).isEqualTo(USUAL_SOCKET);
        assertThat(text(Map.of(), "-c", file, "--print_yaml_template")).isEqualTo(template);
    }

    @ParameterizedTest
    @ValueSource(strings = {"INFO", "Warn", "debug", "ERROR"})
    void levels_inAnyCase(String level) {
        assertThat(read(Map.of("LDLM_LOG_LEVEL", level)).logLevel)
                .isEqualTo(Level.valueOf(level.toUpperCase(Locale.ROOT)));
    }
}

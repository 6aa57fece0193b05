package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.ServerAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests valid addresses, and the error messages for invalid ones. */
class RemoteConfigTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            claviger://h                  | h:7654
            claviger://h/                 | h:7654
            claviger://h:7                | h:7
            claviger://h1:1,h2,h3:65535   | h1:1, h2:7654, h3:65535
            claviger://127.0.0.1:5        | 127.0.0.1:5
            claviger://[::1]              | [::1]:7654
            claviger://[::1]:9,h          | [::1]:9, h:7654
            claviger://h?tls=off          | h:7654
            """)
    void goodServers(String uri, String servers) {
        assertThat(RemoteConfig.parse(uri).servers())
                .map(ServerAddress::toString)
                .hasToString("[" + servers + "]");
    }

    @Test
    void goodOptions(@TempDir Path folder) throws IOException {
        Path secret = Files.writeString(folder.resolve("secret"), "open sesame\n");
        RemoteConfig config = RemoteConfig.parse("claviger://h?ca=a%20b.pem&cert=c.pem&key=k.pem&session-ttl=30s"
                + "&connect-timeout=500ms&label=nightly%20job&password-file=" + secret);
        assertThat(config.tls().orElseThrow().ca()).contains(Path.of("a b.pem"));
        assertThat(config.tls().orElseThrow().certificate()).contains(Path.of("c.pem"));
        assertThat(config.tls().orElseThrow().key()).contains(Path.of("k.pem"));
        assertThat(config.sessionTtl()).isEqualTo(Duration.ofSeconds(30));
        assertThat(config.connectTimeout()).isEqualTo(Duration.ofMillis(500));
        assertThat(config.label()).isEqualTo("nightly job");
        assertThat(config.password()).contains("open sesame");
        assertThat(config.toString()).doesNotContain("sesame");
        assertThat(RemoteConfig.parse("claviger://h?tls=on").tls()).isPresent();
        assertThat(RemoteConfig.parse("claviger://h?session-ttl=0s").sessionTtl())
                .isZero();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            h:7654                                | claviger://
            http://h                              | claviger://
            claviger:h                            | claviger://
            claviger://                           | names no host
            claviger:///                          | names no host
            claviger:///run/socket                | claviger+unix:/run/socket
            claviger://h,                         | no host name
            claviger://h h                        | no host name
            claviger://user@h                     | no host name
            claviger://h/path                     | no host name
            claviger://h:                         | no port
            claviger://h:x                        | no port
            claviger://h:0                        | 1 to 65535
            claviger://h:65536                    | 1 to 65535
            claviger://h:-1                       | no port
            claviger://::1                        | brackets
            claviger://[::1                       | bracket
            claviger://[]                         | no host name
            claviger://h?                         | no option
            claviger://h?colour=red               | is no option of an address
            claviger://h?tls                      | lacks a value
            claviger://h?tls=                     | lacks a value
            claviger://h?tls=maybe                | not true or false
            claviger://h?eager-send=maybe         | not true or false
            claviger://h?tls=off&ca=a.pem         | tls is off
            claviger://h?cert=c.pem               | key
            claviger://h?key=k.pem                | cert
            claviger://h?label=a&label=b          | twice
            claviger://h?label=%zz                | label
            claviger://h?session-ttl=5x           | not a duration
            claviger://h?session-ttl=-5s          | not a duration
            claviger://h?session-ttl=500ms        | 1 s to 10 min
            claviger://h?session-ttl=1h           | 1 s to 10 min
            claviger://h?connect-timeout=0s       | connect timeout
            claviger://h?connect-timeout=999h     | connect timeout
            claviger://${HOST}                    | placeholder
            claviger://h?ca=${DIR}/ca.pem         | placeholder
            claviger+unix:$RUNTIME/socket         | placeholder
            claviger://h?password-file=/no/such   | password file /***: no such file
            """)
    void badAddresses(String uri, String told) {
        assertThatThrownBy(() -> RemoteConfig.parse(uri))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(told)
                .message()
                .doesNotContain("\n");
    }

    @Test
    void noErrorRepeatsAPasswordInTheAddress() {
        for (String uri :
                List.of("claviger://app:sesame@h", "claviger://?password=sesame", "postgresql://app:sesame@h/db")) {
            assertThatThrownBy(() -> RemoteConfig.parse(uri))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageNotContaining("sesame");
        }
    }

    @Test
    void valuesAreReadAsOnTheCommandLine(@TempDir Path folder) throws IOException {
        Path secret = Files.writeString(folder.resolve("secret"), "\uFEFFsesame \r\n\r\n");
        RemoteConfig config = RemoteConfig.parse("\"claviger://a, b?session-ttl=30&connect-timeout=1m30s&tls=Yes"
                + "&ca=~/ca.pem&label=a%20&password-file=" + secret + "\"\r");
        assertThat(config.servers()).hasToString("[a:7654, b:7654]");
        assertThat(config.sessionTtl()).hasSeconds(30);
        assertThat(config.connectTimeout()).hasSeconds(90);
        assertThat(config.tls().orElseThrow().ca().orElseThrow()).isAbsolute().hasFileName("ca.pem");
        assertThat(config.label()).isEqualTo("a ");
        assertThat(config.password()).contains("sesame");
    }

    @Test
    void badValues() {
        RemoteConfig.Builder builder = RemoteConfig.builder();
        assertThatThrownBy(() -> builder.servers(List.of())).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder.password("")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder.sessionTtl(Duration.ofSeconds(-1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder.connectTimeout(Duration.ofSeconds(-1)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aPasswordGoesToAnotherHostInPlainTextOnlyOnRequest() {
        Function<String, RemoteConfig> config =
                uri -> RemoteConfig.parse(uri).toBuilder().password("secret").build();
        assertThatThrownBy(config.apply("claviger://localhost,lock1.invalid")::connect)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("the password would go to lock1.invalid in plain text");
        for (String uri : List.of(
                "claviger://h?tls=off", "claviger://h?tls=on", "claviger://127.0.0.2,[::1]", "claviger+unix:/socket")) {
            assertThat(config.apply(uri).settings().servers()).isNotEmpty();
        }
    }
}

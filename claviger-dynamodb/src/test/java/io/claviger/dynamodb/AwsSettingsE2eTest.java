package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.claviger.fixtures.Program;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The settings that {@code lab/interop} cannot compare with boto3, in a JVM without the module {@code ssooidc}. */
@Tag("full")
class AwsSettingsE2eTest {
    private static final String KEYS = "aws_access_key_id=a\naws_secret_access_key=x\n";

    @TempDir
    Path home;

    /** Stands for all services and for a proxy. It is silent until it is started. */
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    private final String url = "http://127.0.0.1:" + server.getAddress().getPort();

    AwsSettingsE2eTest() throws IOException {}

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void singleSignOnWithoutASession_needsNoSsooidc() throws IOException {
        // The name is the SHA-1 of the start URL.
        Files.writeString(
                Files.createDirectories(home.resolve(".aws/sso/cache"))
                        .resolve("2b020927d3c6eb407223a1baa3d6ce3597a3f88d.json"),
                "{\"accessToken\": \"a\", \"refreshToken\": \"r\", \"expiresAt\": \"2099-01-01T00:00:00Z\"}");
        denyAll("{\"message\": \"the portal was asked\"}");
        assertThat(connect(
                        "sso_account_id=1\nsso_role_name=r\nsso_region=eu-west-1\nsso_start_url=start", 60, Map.of()))
                .contains("the portal was asked");
    }

    @Test
    void aRoleWithUnusableKeys_isRequestedWithoutThem() throws IOException {
        denyAll("<ErrorResponse><Error><Code>X</Code><Message>STS was asked</Message></Error></ErrorResponse>");
        assertThat(connect(
                        "role_arn=r\nmfa_serial=1\nduration_seconds=1h\nsource_profile=default\n" + KEYS, 60, Map.of()))
                .contains("STS was asked", "mfa_serial", "credential_process", "duration_seconds");
    }

    @Test
    void aSilentProxy_isNamedWithItsRemedy() throws IOException {
        assertThat(connect(KEYS, 3, Map.of("HTTPS_PROXY", url, "AWS_ENDPOINT_URL", url.replace("http", "https"))))
                .contains("timed out", "of HTTPS_PROXY", "add 127.0.0.1 to NO_PROXY");
    }

    private void denyAll(String body) {
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(403, body.length());
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        server.start();
    }

    /** Returns the warnings and the error of a connection with a profile. */
    private String connect(String profile, int timeoutSeconds, Map<String, String> variables) throws IOException {
        Files.writeString(Files.createDirectories(home.resolve(".aws")).resolve("config"), "[default]\n" + profile);
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(jar -> !jar.contains("ssooidc"))
                .collect(Collectors.joining(File.pathSeparator));
        return Program.of(Program.javaCommand(
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPath,
                        Connect.class.getName(),
                        String.valueOf(timeoutSeconds)))
                .withoutVariables("(?i)AWS_.*|.*_PROXY")
                .environment(Map.of(
                        "HOME",
                        home.toString(),
                        "AWS_REGION",
                        "eu-west-1",
                        "AWS_ENDPOINT_URL",
                        url,
                        "AWS_EC2_METADATA_DISABLED",
                        "true"))
                .environment(variables)
                .run()
                .err();
    }

    static final class Connect {
        private Connect() {}

        public static void main(String[] seconds) {
            DynamoConfig.builder("locks")
                    .connectTimeout(Duration.ofSeconds(Long.parseLong(seconds[0])))
                    .build()
                    .connect()
                    .close();
        }
    }
}

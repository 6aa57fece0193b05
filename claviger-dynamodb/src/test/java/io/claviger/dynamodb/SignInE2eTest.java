package io.claviger.dynamodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.claviger.fixtures.Program;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A start without credentials says whether a retry may succeed. It runs without the SDK's blocking HTTP clients, as the program does. */
@Tag("full")
@Tag("release")
class SignInE2eTest {
    private static final String WEB_IDENTITY = "role_arn=r\nweb_identity_token_file=HOME/token";
    private static final String SESSION = "sso_account_id=1\nsso_role_name=r\nsso_session=s\n"
            + "[sso-session s]\nsso_region=eu-west-1\nsso_start_url=start";

    @TempDir
    Path home;

    /** Stands for all services. It is silent until it is started. */
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    private final String url = "http://127.0.0.1:" + server.getAddress().getPort();
    private final Map<String, String> variables = new HashMap<>();

    SignInE2eTest() throws IOException {}

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @ParameterizedTest
    @CsvSource({
        "503, X, Unavailable",
        "400, Throttling, Unavailable",
        "400, IDPCommunicationError, Unavailable",
        "403, AccessDenied, Rejected"
    })
    void L31_aResponseOfSts(int status, String code, String exception) throws Exception {
        write("token", "token");
        respond(status, "<ErrorResponse><Error><Code>" + code + "</Code><Message>no</Message></Error></ErrorResponse>");
        assertThat(connect(WEB_IDENTITY, 60)).contains(exception + "Exception: no AWS credentials from");
    }

    @ParameterizedTest
    @CsvSource({"503, Unavailable", "400, Rejected"})
    void L31_aResponseToTheRefreshOfASingleSignOn(int status, String exception) throws Exception {
        write(
                ".aws/sso/cache/" + hash("SHA-1", "s") + ".json",
                "{'accessToken': 'a', 'refreshToken': 'r', 'expiresAt': '2020-01-01T00:00:00Z', 'clientId': 'c',"
                        + " 'startUrl': 'start', 'region': 'eu-west-1',"
                        + " 'clientSecret': 's', 'registrationExpiresAt': '2099-01-01T00:00:00Z'}");
        respond(status, "{}");
        assertThat(connect(SESSION, 60)).contains(exception + "Exception: no AWS credentials from");
    }

    @ParameterizedTest
    @CsvSource({"true, 503, Unavailable", "true, 403, Rejected", "false, 503, Unavailable", "false, 404, Rejected"})
    void L31_aResponseOfTheHost(boolean isContainer, int status, String exception) throws Exception {
        if (isContainer) {
            variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", url);
        }
        respond(status, "{}");
        assertThat(connect("", 60)).contains(exception + "Exception: no AWS credentials");
    }

    @Test
    void L31_silenceIsAnOutage_exceptOfTheMetadataService() throws Exception {
        write("token", "token");
        assertThat(connect(WEB_IDENTITY, 2)).contains("UnavailableException: no AWS credentials from");
        assertThat(connect("", 2)).contains("RejectedException: no AWS credentials: set");
        server.start();
        server.stop(0);
        assertThat(connect("", 60)).contains("RejectedException: no AWS credentials: set");
    }

    @Test
    void L31_unreadableFilesAndOutputAreNoOutage() throws Exception {
        Files.createDirectory(home.resolve("token"));
        write(".aws/sso/cache/" + hash("SHA-1", "s") + ".json", "{broken");
        for (String profile : new String[] {WEB_IDENTITY, SESSION, "credential_process=echo broken"}) {
            assertThat(connect(profile, 60)).as(profile).contains("RejectedException: no AWS credentials from");
        }
    }

    @Test
    void aSessionOfAwsLoginIsUsed() throws Exception {
        assertThat(connect("login_session=me", 60)).contains("RejectedException", "login_session", "run: aws login");
        write(
                ".aws/login/cache/" + hash("SHA-256", "me") + ".json",
                "{'clientId': 'c', 'dpopKey': 'k', 'refreshToken': 'r', 'accessToken': {'accessKeyId': 'a', 'accountId': '1',"
                        + " 'secretAccessKey': 's', 'sessionToken': 't', 'expiresAt': '2099-01-01T00:00:00Z'}}");
        respond(400, "{\"__type\": \"ResourceNotFoundException\"}");
        assertThat(connect("login_session=me", 60)).contains("there is no table 'locks'");
    }

    private static String hash(String algorithm, String text) throws Exception {
        return HexFormat.of().formatHex(MessageDigest.getInstance(algorithm).digest(text.getBytes(UTF_8)));
    }

    private void write(String file, String content) throws IOException {
        Files.createDirectories(home.resolve(file).getParent());
        Files.writeString(home.resolve(file), content.replace('\'', '"'));
    }

    private void respond(int status, String body) {
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(status, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        });
        server.start();
    }

    /** Returns the error of a connection with a profile. */
    private String connect(String profile, int timeoutSeconds) throws IOException {
        write(".aws/config", "[default]\n" + profile.replace("HOME", home.toString()));
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(jar -> !jar.contains("apache5-client") && !jar.contains("url-connection-client"))
                .collect(Collectors.joining(File.pathSeparator));
        return Program.of(Program.javaCommand(
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPath,
                        AwsSettingsE2eTest.Connect.class.getName(),
                        String.valueOf(timeoutSeconds)))
                .withoutVariables("(?i)AWS_.*|.*_PROXY")
                .environment(Map.of("HOME", home.toString(), "AWS_REGION", "eu-west-1"))
                .environment(Map.of("AWS_ENDPOINT_URL", url, "AWS_EC2_METADATA_SERVICE_ENDPOINT", url))
                .environment(variables)
                .run()
                .err();
    }
}

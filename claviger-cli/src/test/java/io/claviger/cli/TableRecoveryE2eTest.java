package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.claviger.cli.command.BackendClientFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the settings of {@code claviger table create} against refusals of DynamoDB that the emulator does not have. */
@Tag("full") // waits for tables of the emulator
class TableRecoveryE2eTest {
    private static final String TABLE = """
            {"Table": {"TableName": "locks", "TableStatus": "ACTIVE", "TableArn": "arn:aws:dynamodb:eu-west-1:1:table/locks",
              "KeySchema": [{"AttributeName": "lockKey", "KeyType": "HASH"}],
              "AttributeDefinitions": [{"AttributeName": "lockKey", "AttributeType": "S"}]},
             "TimeToLiveDescription": {"TimeToLiveStatus": "ENABLED", "AttributeName": "expireAt"},
             "Tags": [{"Key": "claviger", "Value": "native"}]}
            """;

    /** The error codes for the next requests that change the table. */
    private final Queue<String> refusals = new ConcurrentLinkedQueue<>();

    private final HttpServer service;

    TableRecoveryE2eTest() throws IOException {
        service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", this::answer);
        service.start();
    }

    @AfterEach
    void stop() {
        service.stop(0);
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.getRequestBody().readAllBytes();
            boolean changes = String.valueOf(exchange.getRequestHeaders().getFirst("X-Amz-Target"))
                    .contains(".Update");
            String code = changes ? refusals.poll() : null;
            byte[] body = (code == null ? TABLE : "{\"__type\": \"" + code + "\", \"message\": \"no\"}")
                    .getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(code == null ? 200 : 400, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private InProcessCli create(String option) throws Exception {
        DynamoTestSettings.useTestCredentials();
        Map<String, String> environment = Map.of(
                "CLAVIGER_ENDPOINT_URL",
                "http://127.0.0.1:" + service.getAddress().getPort(),
                "CLAVIGER_REGION",
                DynamoTestSettings.REGION);
        InProcessCli run =
                InProcessCli.start(new BackendClientFactory(), environment, "table", "create", "locks", option);
        run.status();
        return run;
    }

    @Test
    void recoveryThatIsRefusedAtFirst_isSwitchedOn() throws Exception {
        refusals.add("ContinuousBackupsUnavailableException");
        InProcessCli run = create("--point-in-time-recovery");
        assertThat(run.out()).isEqualTo("table locks exists already, layout native. Added: point-in-time recovery\n");
        assertThat(run.err()).isEmpty();
        assertThat(run.status()).isZero();
    }

    @Test
    void recoveryThatStaysOff_isAFailure() throws Exception {
        refusals.add("AccessDeniedException");
        InProcessCli run = create("--point-in-time-recovery");
        assertThat(run.err()).contains("point-in-time recovery could not be set on 'locks'", "Run the command again");
        assertThat(run.status()).isEqualTo(1);
    }

    @Test
    void protectionThatStaysOff_isAFailure() throws Exception {
        refusals.add("AccessDeniedException");
        InProcessCli run = create("--deletion-protection");
        assertThat(run.err()).contains("deletion protection could not be set on 'locks'");
        assertThat(run.status()).isEqualTo(1);
    }
}

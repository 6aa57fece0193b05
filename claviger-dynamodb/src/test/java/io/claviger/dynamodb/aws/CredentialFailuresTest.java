package io.claviger.dynamodb.aws;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.DynamoOutcome.FailureCause;
import io.claviger.dynamodb.items.DynamoOutcome.WriteEffect;
import io.claviger.dynamodb.sdk.SdkLockTable;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.async.AsyncExecuteRequest;
import software.amazon.awssdk.http.async.SdkAsyncHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** A request that gets no credentials names their setting, and not the table. It is retried only if that may help. */
class CredentialFailuresTest {
    private static final String FROM = "no AWS credentials from AWS_WEB_IDENTITY_TOKEN_FILE: ";

    @TempDir
    Path home;

    @BeforeEach
    void writeToken() throws IOException {
        Files.writeString(home.resolve("token"), "token");
    }

    @ParameterizedTest
    @CsvSource({
        "403, the role is gone, HOPELESS, PERMANENT",
        "503, the role is gone, NOT_DONE, TRANSIENT",
        "0, Connection refused, NOT_DONE, TRANSIENT"
    })
    void aFailureOfSts(int status, String reason, WriteEffect kind, FailureCause problem) {
        assertThat(readWithRole(status)).isEqualTo(new DynamoOutcome.Failed(kind, problem, FROM + reason));
    }

    @Test
    void aMissingTokenFile_isARefusal() throws IOException {
        Files.delete(home.resolve("token"));
        DynamoOutcome.Failed failed = readWithRole(403);
        assertThat(failed.cause()).isEqualTo(FailureCause.PERMANENT);
        assertThat(failed.message()).startsWith(FROM + "cannot read the file");
    }

    private DynamoOutcome.Failed readWithRole(int status) {
        Map<String, String> variables = Map.of(
                "HOME", home.toString(),
                "AWS_WEB_IDENTITY_TOKEN_FILE", home.resolve("token").toString(),
                "AWS_ROLE_ARN", "arn:aws:iam::111111111111:role/jobs");
        AwsDestinationResolver destination = new AwsDestinationResolver(
                new AwsEnvironment(variables::get, name -> null),
                new AwsOptions(Optional.empty(), Optional.empty(), Optional.empty(), false, warning -> {}));
        try (AwsCredentialsResolver credentials =
                new AwsCredentialsResolver(destination, Region.EU_WEST_1, () -> new FailingSts(status))) {
            return read(credentials.provider());
        }
    }

    private static DynamoOutcome.Failed read(AwsCredentialsProvider credentials) {
        try (DynamoDbAsyncClient client = DynamoDbAsyncClient.builder()
                .region(Region.EU_WEST_1)
                .endpointOverride(URI.create("http://127.0.0.1:1"))
                .credentialsProvider(credentials)
                .httpClient(new NoNetwork())
                .build()) {
            return (DynamoOutcome.Failed) new SdkLockTable(client, "locks", () -> {})
                    .read("nightly", Duration.ofHours(1).toNanos())
                    .join();
        }
    }

    /** @param status 0 = no connection */
    private record FailingSts(int status) implements SdkHttpClient, ExecutableHttpRequest {
        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            return this;
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            if (status == 0) {
                throw new ConnectException("Connection refused");
            }
            byte[] body =
                    "<ErrorResponse><Error><Code>X</Code><Message>the role is gone</Message></Error></ErrorResponse>"
                            .getBytes(StandardCharsets.UTF_8);
            return HttpExecuteResponse.builder()
                    .response(SdkHttpResponse.builder().statusCode(status).build())
                    .responseBody(AbortableInputStream.create(new ByteArrayInputStream(body)))
                    .build();
        }

        @Override
        public void abort() {}

        @Override
        public void close() {}
    }

    private record NoNetwork() implements SdkAsyncHttpClient {
        @Override
        public CompletableFuture<Void> execute(AsyncExecuteRequest request) {
            throw new AssertionError("a request without credentials was sent");
        }

        @Override
        public void close() {}
    }
}

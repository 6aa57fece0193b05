package io.claviger.dynamodb.sdk;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.dynamodb.items.AttributeChange;
import io.claviger.dynamodb.items.AttributePath;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.DynamoOutcome.FailureCause;
import io.claviger.dynamodb.items.DynamoOutcome.WriteEffect;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.items.WriteCondition;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.ProvisionedThroughputExceededException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/** The meaning of failed requests: whether the request took effect, whether to retry, and the message for the user. */
class SdkExceptionClassifierTest {

    private static DynamoOutcome.Failed failed(Throwable failure) {
        return SdkExceptionClassifier.classify(new CompletionException(failure), "locks");
    }

    private static DynamoDbException.Builder answer(int status, @Nullable String code, @Nullable String message) {
        DynamoDbException.Builder response = DynamoDbException.builder();
        response.statusCode(status);
        response.awsErrorDetails(
                AwsErrorDetails.builder().errorCode(code).errorMessage(message).build());
        return response;
    }

    private static void assertFailure(Throwable failure, WriteEffect kind, String... words) {
        DynamoOutcome.Failed failed = failed(failure);
        assertThat(failed.effect()).as(failed.message()).isEqualTo(kind);
        assertThat(failed.message()).contains(words);
    }

    @Test
    void denialsAreHopelessAndNameTheTable() {
        for (String code :
                new String[] {"AccessDeniedException", "UnrecognizedClientException", "ExpiredTokenException"}) {
            assertFailure(
                    answer(400, code, "User: x is not authorized to perform: dynamodb:UpdateItem")
                            .build(),
                    WriteEffect.HOPELESS,
                    "access to the table 'locks' is denied",
                    code,
                    "dynamodb:UpdateItem");
        }
    }

    @Test
    void aLinkageErrorNamesTheBom_ifItConcernsTheSdk() {
        for (Error error : List.of(
                new NoSuchMethodError("'void software.amazon.awssdk.core.SdkField.of()'"),
                new NoClassDefFoundError("software/amazon/awssdk/core/SdkField"),
                new NoSuchFieldError(
                        "Class software.amazon.awssdk.core.SdkField does not have member field 'int SIZE'"))) {
            assertFailure(
                    SdkClientException.create("failed", error),
                    WriteEffect.PERHAPS_DONE,
                    error.toString(),
                    "awssdk:bom");
            assertThat(DynamoOutcome.Failed.ofFault(error).message()).contains(error.toString(), "awssdk:bom");
        }
        assertThat(failed(new NoSuchMethodError("'void io.netty.Channel.of()'")).message())
                .doesNotContain("awssdk:bom");
    }

    @Test
    void missingTableAndTooLargeItemsAreHopeless() {
        assertFailure(ResourceNotFoundException.builder().build(), WriteEffect.HOPELESS, "there is no table 'locks'");
        assertFailure(
                answer(400, "ValidationException", "Item size has exceeded the maximum allowed size")
                        .build(),
                WriteEffect.HOPELESS,
                "400 KB");
        assertFailure(
                answer(400, "ValidationException", "One or more parameter values were invalid")
                        .build(),
                WriteEffect.HOPELESS,
                "the table 'locks' refuses (ValidationException)",
                "parameter values");
    }

    @Test
    void throttledRequestWasNotDoneUnlessAnEarlierAttemptMayHaveBeen() {
        DynamoDbException.Builder once = answer(400, "ProvisionedThroughputExceededException", "too much");
        once.numAttempts(1);
        assertFailure(once.build(), WriteEffect.NOT_DONE, "throttles requests");
        DynamoDbException.Builder thrice = answer(400, "ThrottlingException", "too much");
        thrice.numAttempts(3);
        assertFailure(thrice.build(), WriteEffect.PERHAPS_DONE, "throttles requests");
        ProvisionedThroughputExceededException.Builder typed = ProvisionedThroughputExceededException.builder();
        typed.awsErrorDetails(AwsErrorDetails.builder()
                .errorCode("ProvisionedThroughputExceededException")
                .errorMessage("too much")
                .build());
        assertFailure(typed.build(), WriteEffect.NOT_DONE, "throttles requests");
    }

    @Test
    void K4_whatIsRefusedAfterAnAttemptWithoutAnAnswerWasPerhapsDone() {
        for (String code : new String[] {"AccessDeniedException", "ExpiredTokenException", "ValidationException"}) {
            DynamoDbException.Builder second = answer(400, code, "no");
            second.numAttempts(2);
            assertFailure(second.build(), WriteEffect.PERHAPS_DONE, code);
        }
        ResourceNotFoundException.Builder gone = ResourceNotFoundException.builder();
        gone.numAttempts(2);
        assertFailure(gone.build(), WriteEffect.PERHAPS_DONE, "there is no table 'locks'");
        SdkClientException.Builder credentials = SdkClientException.builder();
        credentials.message("Unable to load credentials from any of the providers in the chain");
        credentials.numAttempts(2);
        assertFailure(credentials.build(), WriteEffect.PERHAPS_DONE, "no AWS credentials");
    }

    @Test
    void K4_aTransactionThatIsStillUnderWayWasPerhapsDone() {
        for (String code : new String[] {"TransactionInProgressException", "TransactionConflictException"}) {
            DynamoDbException.Builder second = answer(400, code, "wait");
            second.numAttempts(2);
            assertFailure(second.build(), WriteEffect.PERHAPS_DONE, code);
        }
        assertFailure(
                answer(400, "TransactionInProgressException", "wait").build(),
                WriteEffect.PERHAPS_DONE,
                "TransactionInProgressException");
    }

    @Test
    void K4_onlyAnEarlierAttemptThatWasNotRefusedMayHaveTakenEffect() {
        Map.of(400, WriteEffect.NOT_DONE, 500, WriteEffect.PERHAPS_DONE).forEach((status, kind) -> {
            DynamoDbException.Builder second = answer(400, "ThrottlingException", "too much");
            second.numAttempts(2);
            Throwable failure = second.build();
            failure.addSuppressed(SdkClientException.create(
                    "Request attempt 1 failure: no (Service: DynamoDb, Status Code: " + status + ", Request ID: 1)"));
            assertFailure(failure, kind, "throttles requests");
        });
    }

    @Test
    void theProblemIsKnown_evenIfAnEarlierAttemptMayHaveTakenEffect() {
        Map.of(
                        "ExpiredTokenException",
                        FailureCause.PERMANENT,
                        "RequestLimitExceeded",
                        FailureCause.THROTTLED,
                        "TransactionConflictException",
                        FailureCause.CONFLICT)
                .forEach((code, problem) -> {
                    DynamoDbException.Builder second = answer(400, code, "no");
                    second.numAttempts(2);
                    assertThat(failed(second.build()).cause()).as(code).isEqualTo(problem);
                });
    }

    @Test
    void aCancelledTransactionNamesItsReason() {
        Map.of(
                        "TransactionConflict",
                        "another write is using the item",
                        "ThrottlingError",
                        "throttles requests",
                        "ProvisionedThroughputExceeded",
                        "throttles requests",
                        "ItemCollectionSizeLimitExceeded",
                        "refuses")
                .forEach((code, words) -> {
                    TransactionCanceledException cancelled = TransactionCanceledException.builder()
                            .cancellationReasons(
                                    CancellationReason.builder().code("None").build(),
                                    CancellationReason.builder().code(code).build())
                            .build();
                    assertThat(((DynamoOutcome.Failed) SdkKeyValueTable.cancelled(cancelled, "locks")).message())
                            .contains(code, words);
                });
    }

    @Test
    void whatHasNoAnswerWasPerhapsDone() {
        assertFailure(
                answer(500, "InternalServerError", "oops").build(), WriteEffect.PERHAPS_DONE, "in trouble", "oops");
        assertFailure(
                SdkClientException.create("Unable to execute HTTP request: connection reset"),
                WriteEffect.PERHAPS_DONE,
                "no response from the table 'locks'",
                "connection reset");
        assertFailure(
                ApiCallTimeoutException.create(1_000),
                WriteEffect.PERHAPS_DONE,
                "no response from the table 'locks'",
                "the request timed out");
    }

    @Test
    void whatHasNoAnswer_isToldInOurWords() {
        SdkClientException slow = SdkClientException.create(
                "Unable to execute HTTP request: Acquire operation took longer than the configured maximum time. This indicates",
                new Throwable(
                        "Acquire operation took longer\nIf the above", new TimeoutException("Acquire operation")));
        assertThat(failed(slow).message())
                .isEqualTo(
                        "no response from the table 'locks': no connection in time; finding its host may take too long, or too "
                                + "many requests are under way");
        assertThat(failed(SdkClientException.create("x", new ConnectException("Connection refused: /127.0.0.1:1")))
                        .message())
                .isEqualTo("no response from the table 'locks': no connection: Connection refused: 127.0.0.1:1");
        assertThat(failed(SdkClientException.create("x", new SSLException("not an SSL/TLS record")))
                        .message())
                .isEqualTo(
                        "no response from the table 'locks': no TLS with it: not an SSL/TLS record; an endpoint without TLS begins "
                                + "with http://, not https://");
        assertThat(failed(SdkClientException.create(
                                "x",
                                new IOException(
                                        "The connection was closed during the request. The request will usually")))
                        .message())
                .isEqualTo("no response from the table 'locks': the connection was closed before it came");
        assertThat(failed(SdkClientException.create("Unable to execute HTTP request: " + "odd ".repeat(99)
                                + "\nand more (SDK Attempt Count: 3)"))
                        .message())
                .startsWith("no response from the table 'locks': odd odd")
                .endsWith("…")
                .hasSizeLessThan(250);
    }

    @Test
    void whatIsNoDynamoDb_isSaidToBeNone() {
        for (String code : Arrays.asList(null, "")) {
            assertThat(failed(answer(404, code, null).build()).message())
                    .isEqualTo(
                            "what answers at the endpoint is no DynamoDB (HTTP status 404); see whether the endpoint is "
                                    + "right");
        }
        assertFailure(answer(404, null, null).build(), WriteEffect.HOPELESS, "404");
        assertFailure(answer(999, null, null).build(), WriteEffect.HOPELESS, "no DynamoDB");
        assertThat(failed(answer(502, null, null).build()).message())
                .isEqualTo("the table 'locks' is in trouble: HTTP status 502");
        assertFailure(answer(502, null, null).build(), WriteEffect.PERHAPS_DONE, "502");
    }

    @Test
    void missingCredentials_nameWhatIsSetUp() {
        assertThat(CredentialsErrorFormatter.explain(
                        SdkClientException.create("ProfileCredentialsProvider(): Profile file contained "
                                + "no credentials for profile 'nosuch': ProfileFile(...)")))
                .startsWith("no AWS credentials: set")
                .endsWith("; the profile 'nosuch' has none");
        // Without a configured profile, the SDK uses the profile "default". The message does not mention that one.
        assertThat(CredentialsErrorFormatter.explain(
                        SdkClientException.create("Profile file contained no credentials for profile 'default': x")))
                .endsWith("or give this machine a role");
        assertThat(CredentialsErrorFormatter.explain(SdkClientException.create(
                        "To use web identity tokens, the 'sts' service module must be on the class path.")))
                .endsWith("; those that are set up need the module sts of the AWS SDK, which is not here");
    }

    /** Returns a complete message of the SDK, in which three places report their own failure. */
    private static String chain(String environment, String webIdentity, String profile, String container) {
        String file =
                "ProfileCredentialsProvider(profileName=p, profileFile=ProfileFile(sections=[profiles, sso-session, services],"
                        + " profiles=[Profile(name=p, properties=[role_arn, source_profile, region])]))";
        String noKey =
                "Unable to load credentials from system settings. Access key must be specified either via environment"
                        + " variable (AWS_ACCESS_KEY_ID) or system property (aws.accessKeyId).";
        return "Unable to load credentials from any of the providers in the chain AwsCredentialsProviderChain("
                + "credentialsProviders=[SystemPropertyCredentialsProvider(), EnvironmentVariableCredentialsProvider(),"
                + " WebIdentityTokenFileCredentialsProvider(), " + file + ", ContainerCredentialsProvider(),"
                + " InstanceProfileCredentialsProvider()]) : [SystemPropertyCredentialsProvider(): " + noKey
                + ", EnvironmentVariableCredentialsProvider(): " + (environment.isEmpty() ? noKey : environment)
                + ", WebIdentityTokenFileCredentialsProvider(): "
                + (webIdentity.isEmpty()
                        ? "Either the environment variable AWS_WEB_IDENTITY_TOKEN_FILE or the javaproperty"
                                + " aws.webIdentityTokenFile must be set."
                        : webIdentity)
                + ", " + file + ": "
                + (profile.isEmpty()
                        ? "Profile file contained no credentials for profile 'default': ProfileFile(sections=[])"
                        : profile)
                + ", ContainerCredentialsProvider(): "
                + (container.isEmpty()
                        ? "Cannot fetch credentials from container - neither AWS_CONTAINER_CREDENTIALS_FULL_URI or"
                                + " AWS_CONTAINER_CREDENTIALS_RELATIVE_URI environment variables are set."
                        : container)
                + ", InstanceProfileCredentialsProvider(): Failed to load credentials from IMDS.]";
    }

    private static void assertLacking(String message, String end) {
        assertThat(CredentialsErrorFormatter.explain(SdkClientException.create(message)))
                .isEqualTo(
                        "no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, name a profile, or give this"
                                + " machine a role" + end);
    }

    @Test
    void credentialsThatAreSetUpButFail_areNamedWithTheReason() {
        String refused =
                "No OpenIDConnect provider found in your account for https://oidc.example (Service: Sts, Status Code:"
                        + " 400, Request ID: c6104cbe-af31-11e0-8154-cbc7ccf896c7) (SDK Attempt Count: 1)";
        assertLacking(chain("", "", "", ""), "");
        assertLacking(
                chain("", "java.nio.file.NoSuchFileException: /no/such/token", "", ""),
                "; the web identity that is set up: there is no file /no/such/token");
        assertLacking(
                chain("", refused, "", ""),
                "; the web identity that is set up: No OpenIDConnect provider found in your account for https://oidc.example");
        assertLacking(
                chain(
                        "",
                        "Either the environment variable AWS_ROLE_ARN or the javaproperty aws.roleArn must be set.",
                        "",
                        ""),
                "; the web identity that is set up: Either the environment variable AWS_ROLE_ARN or the javaproperty aws.roleArn"
                        + " must be set");
        assertLacking(
                chain("", "", "Failed to refresh process-based credentials.", ""),
                "; the profile that is set up: its credential_process fails; run it to see why");
        assertLacking(
                chain(
                        "",
                        "",
                        "Unable to execute HTTP request: Connect to http://127.0.0.1:1 failed: Connection refused (SDK Attempt"
                                + " Count: 4)",
                        "Failed to load credentials from metadata service."),
                "; the profile that is set up: Connect to http://127.0.0.1:1 failed: Connection refused; the credentials of the"
                        + " container that are set up: Failed to load credentials from metadata service");
        assertLacking(
                chain(
                        "Unable to load credentials from system settings. Secret key must be specified either via environment"
                                + " variable (AWS_SECRET_ACCESS_KEY) or system property (aws.secretAccessKey).",
                        "",
                        "",
                        ""),
                "; the access key that is set up: Unable to load credentials from system settings. Secret key must be specified"
                        + " either via environment variable (AWS_SECRET_ACCESS_KEY) or system property (aws.secretAccessKey)");
    }

    @Test
    void errorsOfNettyAreFailedAttemptsAndTheirWordsReachNobody() {
        IllegalStateException internal = new IllegalStateException("channel not registered to an event loop");
        internal.setStackTrace(new StackTraceElement[] {
            new StackTraceElement("io.netty.channel.AbstractChannel", "eventLoop", "AbstractChannel.java", 1)
        });
        for (Throwable failure : List.of(
                internal,
                SdkClientException.create("Unable to execute HTTP request: " + internal.getMessage(), internal),
                new io.netty.channel.ChannelException("executor not accepting a task"))) {
            assertThat(NetworkErrorFormatter.isNettyFailure(failure)).isTrue();
            assertThat(failed(failure))
                    .isEqualTo(new DynamoOutcome.Failed(
                            WriteEffect.PERHAPS_DONE, "no response from the table 'locks': the connection failed"));
        }
        assertThat(NetworkErrorFormatter.isNettyFailure(new IOException("reset")))
                .isFalse();
    }

    @Test
    void missingCredentialsAndAClosedClientAreHopeless() {
        assertFailure(
                SdkClientException.create("Unable to load credentials from any of the providers in the chain"),
                WriteEffect.HOPELESS,
                "no AWS credentials",
                "AWS_ACCESS_KEY_ID");
        assertFailure(new IllegalStateException("Connection pool shut down"), WriteEffect.HOPELESS, "is closed");
    }

    @Test
    void K4_aWriteWhoseAttemptsAreNotToldWasPerhapsDone() {
        assertThat(writeFailing(answer(400, "AccessDeniedException", "no").build()))
                .isInstanceOfSatisfying(
                        DynamoOutcome.Failed.class,
                        failed -> assertThat(failed.effect()).isEqualTo(WriteEffect.PERHAPS_DONE));
        assertThat(writeFailing(ConditionalCheckFailedException.builder().build()))
                .isEqualTo(new DynamoOutcome.ConditionFailed(Optional.empty(), true, 0));
        assertThat(writeFailing(
                        ConditionalCheckFailedException.builder().numAttempts(1).build()))
                .isEqualTo(new DynamoOutcome.ConditionFailed(Optional.empty(), false, 0));
    }

    private static DynamoOutcome writeFailing(Throwable failure) {
        DynamoDbAsyncClient failing = (DynamoDbAsyncClient) Proxy.newProxyInstance(
                DynamoDbAsyncClient.class.getClassLoader(),
                new Class<?>[] {DynamoDbAsyncClient.class},
                (proxy, method, arguments) -> CompletableFuture.failedFuture(failure));
        ConditionalItemWrite write = ConditionalItemWrite.update(
                "x", List.of(AttributeChange.set("a", "b")), new WriteCondition.AttributeAbsent(AttributePath.of("a")));
        return new SdkLockTable(failing, "locks", () -> {})
                .write(write, 1_000_000_000L)
                .join();
    }

    @Test
    void K4_whatWasUnderWayWhenTheClientWasClosedWasPerhapsDone_andLaterNothingIs() {
        DynamoDbAsyncClient closing = (DynamoDbAsyncClient) Proxy.newProxyInstance(
                DynamoDbAsyncClient.class.getClassLoader(),
                new Class<?>[] {DynamoDbAsyncClient.class},
                (proxy, method, arguments) ->
                        CompletableFuture.failedFuture(new IllegalStateException("Connection pool shut down")));
        SdkLockTable table = new SdkLockTable(closing, "locks", () -> {});
        ConditionalItemWrite write = ConditionalItemWrite.update(
                "x",
                List.of(AttributeChange.set("a", "b")),
                new WriteCondition.EqualTo(AttributePath.of(NativeItemLayout.VERSION), "v"));
        for (WriteEffect kind : List.of(WriteEffect.PERHAPS_DONE, WriteEffect.HOPELESS, WriteEffect.HOPELESS)) {
            assertThat(table.write(write, 1_000_000_000L).join())
                    .isEqualTo(new DynamoOutcome.Failed(kind, "the client of DynamoDB is closed"));
        }
    }
}

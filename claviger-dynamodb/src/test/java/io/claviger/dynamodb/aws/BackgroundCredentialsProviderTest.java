package io.claviger.dynamodb.aws;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.dynamodb.sdk.AwsCredentialsException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/** Requests go on while a refresh hangs or fails. */
class BackgroundCredentialsProviderTest {
    private static final Duration LONGER_THAN_THE_TEST = Duration.ofHours(1);

    private final CompletableFuture<AwsCredentials> refresh = new CompletableFuture<>();

    @AfterEach
    void endTheRefresh() {
        refresh.cancel(false);
    }

    @Test
    void L31_aRefreshDelaysNoRequestWhileTheCredentialsAreValid() {
        AwsCredentials first = lasting(Duration.ofSeconds(115));
        AwsCredentialsProvider provider = startedWith(first, LONGER_THAN_THE_TEST);
        assertThat(provider.resolveCredentials()).isSameAs(first);
        AwsCredentials next = lasting(LONGER_THAN_THE_TEST);
        refresh.complete(next);
        await().until(() -> provider.resolveCredentials().equals(next));
    }

    @Test
    void L31_aFailedRefreshCountsOnlyAfterTheExpiry() {
        refresh.completeExceptionally(new IllegalStateException("refused"));
        AwsCredentials valid = lasting(Duration.ofSeconds(115));
        assertThat(startedWith(valid, LONGER_THAN_THE_TEST).resolveCredentials())
                .isSameAs(valid);
        assertThatThrownBy(startedWith(lasting(Duration.ZERO), LONGER_THAN_THE_TEST)::resolveCredentials)
                .hasRootCauseMessage("refused");
    }

    @Test
    void L30_aRefreshThatHangsAfterTheExpiryIsAnOutage() {
        assertThatThrownBy(startedWith(lasting(Duration.ZERO), Duration.ofMillis(1))::resolveCredentials)
                .matches(AwsCredentialsException::isOutage);
    }

    private AwsCredentialsProvider startedWith(AwsCredentials first, Duration timeout) {
        AtomicBoolean isFirst = new AtomicBoolean(true);
        AwsCredentialsProvider provider =
                new BackgroundCredentialsProvider(() -> isFirst.getAndSet(false) ? first : refresh.join(), timeout);
        provider.resolveCredentials();
        return provider;
    }

    private static AwsCredentials lasting(Duration time) {
        return AwsSessionCredentials.builder()
                .accessKeyId(time.toString())
                .secretAccessKey("secret")
                .sessionToken("token")
                .expirationTime(Instant.now().plus(time))
                .build();
    }
}

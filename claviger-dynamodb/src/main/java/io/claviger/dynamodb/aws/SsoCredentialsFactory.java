package io.claviger.dynamodb.aws;

import io.claviger.dynamodb.sdk.AwsCredentialsException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sso.SsoClient;
import software.amazon.awssdk.services.sso.auth.SsoCredentialsProvider;
import software.amazon.awssdk.services.sso.model.GetRoleCredentialsRequest;
import software.amazon.awssdk.services.ssooidc.SsoOidcClient;
import software.amazon.awssdk.services.ssooidc.SsoOidcTokenProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Creates the SDK's provider for the token that {@code aws sso login} has stored. Only this class needs the optional
 * modules {@code sso} and {@code ssooidc}.
 *
 * @param cache the directory of the tokens
 * @param canRefresh whether the module {@code ssooidc} is present
 * @param opened receives the clients that the caller must close
 */
record SsoCredentialsFactory(Path cache, boolean canRefresh, SdkHttpClient http, Consumer<SdkAutoCloseable> opened) {
    AwsCredentialsProvider provider(AwsSetting reason, AwsProfile profile) {
        GetRoleCredentialsRequest request = GetRoleCredentialsRequest.builder()
                .accountId(profile.require("sso_account_id", reason).value())
                .roleName(profile.require("sso_role_name", reason).value())
                .build();
        Region region = Region.of(profile.inSection("sso_session", "sso-session", "sso_region")
                .orElseGet(() -> profile.require("sso_region", reason))
                .value());
        // Without a session, the token is stored under the start URL.
        AwsSetting session = profile.get("sso_session").orElseGet(() -> profile.require("sso_start_url", reason));
        Optional<Supplier<String>> refreshing =
                canRefresh ? Optional.of(refreshingTokens(session.value(), region)) : Optional.empty();
        SsoClient client = SsoClient.builder()
                .region(region)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .httpClient(http)
                .build();
        opened.accept(client);
        // The method's own return type is not accessible.
        SsoCredentialsProvider.Builder builder = SsoCredentialsProvider.builder();
        return builder.ssoClient(client)
                .refreshRequest(() -> request.toBuilder()
                        .accessToken(token(session.value(), refreshing))
                        .build())
                .asyncCredentialUpdateEnabled(true)
                .build();
    }

    /** The refreshing provider fails in the last five minutes of a token that cannot be refreshed. */
    private String token(String session, Optional<Supplier<String>> refreshing) {
        StoredSsoToken stored = StoredSsoToken.read(cache, session);
        return refreshing
                .filter(tokens -> stored.isRefreshable())
                .map(Supplier::get)
                .orElseGet(stored::accessToken);
    }

    private Supplier<String> refreshingTokens(String session, Region region) {
        OutageRecorder outages = new OutageRecorder();
        SsoOidcClient client = SsoOidcClient.builder()
                .overrideConfiguration(all -> all.addExecutionInterceptor(outages))
                .region(region)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .httpClient(http)
                .build();
        opened.accept(client);
        SsoOidcTokenProvider tokens = SsoOidcTokenProvider.builder()
                .sessionName(session)
                .ssoOidcClient(client)
                .build();
        opened.accept(tokens);
        return () -> {
            try {
                return tokens.resolveToken().token();
            } catch (SdkClientException expired) {
                throw Objects.requireNonNullElse(outages.current, expired);
            }
        };
    }

    /** Remembers an outage of the service that refreshes tokens. The SDK's provider reports only that the token has expired. */
    private static final class OutageRecorder implements ExecutionInterceptor {
        volatile @Nullable SdkException current;

        @Override
        public void beforeExecution(Context.BeforeExecution call, ExecutionAttributes attributes) {
            current = null;
        }

        @Override
        public void onExecutionFailure(Context.FailedExecution call, ExecutionAttributes attributes) {
            if (call.exception() instanceof SdkException failure && AwsCredentialsException.isOutage(failure)) {
                current = failure;
            }
        }
    }
}

package io.claviger.dynamodb.aws;

import java.util.function.Consumer;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.token.credentials.SdkTokenProvider;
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
 */
final class SsoCredentialsFactory {
    private SsoCredentialsFactory() {}

    /** @param opened receives the clients that the caller must close */
    static AwsCredentialsProvider provider(
            AwsSetting reason, AwsProfile profile, SdkHttpClient http, Consumer<SdkAutoCloseable> opened) {
        GetRoleCredentialsRequest request = GetRoleCredentialsRequest.builder()
                .accountId(profile.require("sso_account_id", reason).value())
                .roleName(profile.require("sso_role_name", reason).value())
                .build();
        Region region = Region.of(profile.inSection("sso_session", "sso-session", "sso_region")
                .orElseGet(() -> profile.require("sso_region", reason))
                .value());
        // Without a session, the token is stored under the start URL.
        AwsSetting session = profile.get("sso_session").orElseGet(() -> profile.require("sso_start_url", reason));
        SdkTokenProvider tokens = tokens(session.value(), region, http, opened);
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
                        .accessToken(tokens.resolveToken().token())
                        .build())
                .asyncCredentialUpdateEnabled(true)
                .build();
    }

    private static SdkTokenProvider tokens(
            String session, Region region, SdkHttpClient http, Consumer<SdkAutoCloseable> opened) {
        SsoOidcClient client = SsoOidcClient.builder()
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
        return tokens;
    }
}

package io.claviger.dynamodb.aws;

import java.util.function.Consumer;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.signin.SigninClient;
import software.amazon.awssdk.services.signin.auth.LoginCredentialsProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Creates the SDK's provider for the session that {@code aws login} has stored. Only this class needs the optional module
 * {@code signin}.
 *
 * @param opened receives the clients that the caller must close
 */
record LoginCredentialsFactory(Region region, SdkHttpClient http, Consumer<SdkAutoCloseable> opened) {
    AwsCredentialsProvider provider(String session) {
        SigninClient client = SigninClient.builder()
                .region(region)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .httpClient(http)
                .build();
        opened.accept(client);
        return LoginCredentialsProvider.builder()
                .signinClient(client)
                .loginSession(session)
                .asyncCredentialUpdateEnabled(true)
                .build();
    }
}

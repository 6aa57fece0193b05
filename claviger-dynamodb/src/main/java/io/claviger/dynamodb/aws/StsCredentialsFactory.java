package io.claviger.dynamodb.aws;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleWithWebIdentityCredentialsProvider;
import software.amazon.awssdk.services.sts.model.AssumeRoleRequest;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityRequest;
import software.amazon.awssdk.services.sts.model.IdpCommunicationErrorException;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Creates the SDK's providers for roles. Only this class needs the optional module {@code sts}.
 *
 * @param opened receives the clients that the caller must close
 */
record StsCredentialsFactory(Region region, SdkHttpClient http, Consumer<SdkAutoCloseable> opened) {
    AwsCredentialsProvider webIdentity(String role, AwsSetting tokenFile, Optional<AwsSetting> sessionName) {
        AssumeRoleWithWebIdentityRequest request = AssumeRoleWithWebIdentityRequest.builder()
                .roleArn(role)
                .roleSessionName(sessionName(sessionName))
                .build();
        return StsAssumeRoleWithWebIdentityCredentialsProvider.builder()
                .stsClient(client(AnonymousCredentialsProvider.create()))
                .refreshRequest(() ->
                        request.toBuilder().webIdentityToken(token(tokenFile)).build())
                .asyncCredentialUpdateEnabled(true)
                .build();
    }

    /** The file is replaced before its token expires, so each request reads it. */
    private static String token(AwsSetting file) {
        try {
            return Files.readString(Path.of(file.value()));
        } catch (IOException unreadable) {
            throw SdkClientException.create(
                    "cannot read the file " + file.value() + " for the credentials", unreadable);
        }
    }

    AwsCredentialsProvider assume(
            String role, AwsProfile profile, AwsCredentialsProvider caller, Consumer<String> warnings) {
        AssumeRoleRequest request = AssumeRoleRequest.builder()
                .roleArn(role)
                .roleSessionName(sessionName(profile.get("role_session_name")))
                .externalId(profile.get("external_id").map(AwsSetting::value).orElse(null))
                .durationSeconds(profile.get("duration_seconds")
                        .flatMap(duration -> seconds(duration, warnings))
                        .orElse(null))
                .build();
        return StsAssumeRoleCredentialsProvider.builder()
                .stsClient(client(caller))
                .refreshRequest(request)
                .asyncCredentialUpdateEnabled(true)
                .build();
    }

    private static Optional<Integer> seconds(AwsSetting duration, Consumer<String> warnings) {
        try {
            return Optional.of(Integer.valueOf(duration.value()));
        } catch (NumberFormatException bad) {
            warnings.accept(duration + " has no effect. Write a number of seconds");
            return Optional.empty();
        }
    }

    /** The default is the SDK's own, which the trust policy of a role may require. */
    private static String sessionName(Optional<AwsSetting> configured) {
        return configured.map(AwsSetting::value).orElseGet(() -> "aws-sdk-java-" + System.currentTimeMillis());
    }

    private StsClient client(AwsCredentialsProvider caller) {
        StsClient client = StsClient.builder()
                .region(region)
                .credentialsProvider(caller)
                .httpClient(http)
                .overrideConfiguration(all ->
                        all.retryStrategy(retries -> retries.retryOnException(IdpCommunicationErrorException.class)))
                .build();
        opened.accept(client);
        return client;
    }
}

package io.claviger.dynamodb.aws;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.sdk.AwsCredentialsException;
import io.claviger.dynamodb.sdk.CredentialsErrorFormatter;
import io.claviger.dynamodb.sdk.NetworkErrorFormatter;
import io.claviger.internal.failure.RequiredModule;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Builds the SDK's provider of credentials for an {@link AwsCredentialSource}, with the clients that it needs. The
 * SDK's default chain would skip a source that fails. Its calls to STS and single sign-on would know neither the proxy,
 * the CAs nor the table's region.
 */
public final class AwsCredentialsResolver implements AutoCloseable {
    private static final String EXPORT_ADVICE =
            "Use a second profile with credential_process = aws configure export-credentials --profile ";

    /** How long requests wait for the refresh of expired credentials: the longest timeout of a call. */
    private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(30);

    private final AwsDestinationResolver destination;
    private final AwsEnvironment environment;
    private final Region region;
    private final Supplier<SdkHttpClient> http;
    private final Deque<SdkAutoCloseable> resources = new ArrayDeque<>();
    private final AwsCredentialsProvider provider;

    /**
     * Prepares the provider, and sends no request.
     *
     * @param region the region of the table
     * @param http creates a client for the calls that fetch credentials
     * @throws RejectedException if the credential source is incomplete or not supported
     */
    public AwsCredentialsResolver(AwsDestinationResolver destination, Region region, Supplier<SdkHttpClient> http) {
        this.destination = destination;
        this.environment = destination.environment();
        this.region = region;
        this.http = http;
        try {
            this.provider = new BackgroundCredentialsProvider(
                    providerFor(destination.credentialSource(), environment.profile(), new HashSet<>()),
                    REFRESH_TIMEOUT);
        } catch (RuntimeException refused) {
            close();
            throw refused instanceof RejectedException ? refused : new RejectedException(explain(refused));
        }
    }

    /** Returns the provider. It fails only with an {@link AwsCredentialsException}. */
    public AwsCredentialsProvider provider() {
        return () -> {
            try {
                return provider.resolveCredentials();
            } catch (RuntimeException wrapped) {
                Throwable none = UserCallbacks.cause(wrapped);
                throw new AwsCredentialsException(explain(none), none);
            }
        };
    }

    /** Returns the exception for a client that gets no first credentials. It says whether a retry may succeed. */
    public ClavigerException failureAtStart(Throwable failure) {
        // Outside AWS there is no metadata service, so its silence means that no credentials are configured.
        boolean isOutage = destination.credentialSource().kind() == AwsCredentialSource.CredentialKind.MACHINE
                ? AwsCredentialsException.isServiceInTrouble(failure)
                : AwsCredentialsException.isOutage(failure) && !NetworkErrorFormatter.isUntrusted(failure);
        return isOutage ? new UnavailableException(explain(failure)) : new RejectedException(explain(failure));
    }

    /** Explains in one line why the provider has no credentials. */
    private String explain(Throwable failure) {
        if (failure instanceof AwsCredentialsException explained) {
            return explained.explanation();
        }
        AwsCredentialSource credentialSource = destination.credentialSource();
        return switch (credentialSource.kind()) {
            case MACHINE ->
                AwsCredentialsException.isServiceInTrouble(failure)
                        ? CredentialsErrorFormatter.explainFor(credentialSource.toString(), failure)
                        : CredentialsErrorFormatter.NONE;
            case LOGIN ->
                CredentialsErrorFormatter.explainFor(credentialSource.toString(), failure)
                        + ". If the session has ended, run: aws login";
            case SINGLE_SIGN_ON ->
                CredentialsErrorFormatter.explainFor(credentialSource.toString(), failure)
                        + ". If the session has ended, run: aws sso login";
            default -> CredentialsErrorFormatter.explainFor(credentialSource.toString(), failure);
        };
    }

    /** @param roles the profiles whose roles need these credentials */
    private AwsCredentialsProvider providerFor(
            AwsCredentialSource credentialSource, AwsProfile profile, Set<String> roles) {
        AwsSetting setting = credentialSource.setting();
        return closeLater(
                switch (credentialSource.kind()) {
                    case PROPERTY_KEYS -> SystemPropertyCredentialsProvider.create();
                    case VARIABLE_KEYS -> {
                        checkToken(
                                environment.variable("AWS_SECURITY_TOKEN"), environment.variable("AWS_SESSION_TOKEN"));
                        yield EnvironmentVariableCredentialsProvider.create();
                    }
                    case WEB_IDENTITY ->
                        roles(setting, Optional.empty())
                                .webIdentity(
                                        setting.value(),
                                        AwsCredentialSource.tokenFile(environment)
                                                .orElseThrow(),
                                        environment.setting("aws.roleSessionName", "AWS_ROLE_SESSION_NAME"));
                    case PROFILE_WEB_IDENTITY ->
                        roles(setting, Optional.empty())
                                .webIdentity(
                                        setting.value(),
                                        profile.require("web_identity_token_file", setting),
                                        profile.get("role_session_name"));
                    case SINGLE_SIGN_ON -> singleSignOn(setting, profile);
                    case ROLE -> role(setting, profile, roles);
                    case LOGIN -> {
                        requireModule("signin", "SigninClient", setting, ". " + EXPORT_ADVICE + profile.name());
                        yield new LoginCredentialsFactory(
                                        signInRegion(Optional.empty()), newHttpClient(), resources::push)
                                .provider(setting.value());
                    }
                    case PROCESS -> ofProfile(profile);
                    case PROFILE_KEYS -> {
                        checkToken(profile.get("aws_security_token"), profile.get("aws_session_token"));
                        yield roles.contains(profile.name()) ? keysBesideRole(setting, profile) : ofProfile(profile);
                    }
                    case CONTAINER -> container();
                    case MACHINE -> machine(profile);
                    case LEGACY_FILE -> throw new IllegalStateException("only boto3 reads " + setting.name());
                });
    }

    private AwsCredentialsProvider closeLater(AwsCredentialsProvider created) {
        if (created instanceof SdkAutoCloseable closeable) {
            resources.push(closeable);
        }
        return created;
    }

    private SdkHttpClient newHttpClient() {
        SdkHttpClient client = http.get();
        resources.push(client);
        return client;
    }

    private static AwsCredentialsProvider ofProfile(AwsProfile profile) {
        return ProfileCredentialsProvider.create(profile.name());
    }

    private static AwsCredentialsProvider keysBesideRole(AwsSetting key, AwsProfile profile) {
        String secret = profile.require("aws_secret_access_key", key).value();
        Optional<AwsSetting> token = profile.get("aws_session_token");
        return StaticCredentialsProvider.create(
                token.isPresent()
                        ? AwsSessionCredentials.create(
                                key.value(), secret, token.get().value())
                        : AwsBasicCredentials.create(key.value(), secret));
    }

    private static AwsCredentialsProvider container() {
        return ContainerCredentialsProvider.builder()
                .asyncCredentialUpdateEnabled(true)
                .build();
    }

    private AwsCredentialsProvider machine(AwsProfile profile) {
        Optional<AwsSetting> mode = environment
                .setting("aws.ec2MetadataServiceEndpointMode", "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE")
                .or(() -> profile.get("ec2_metadata_service_endpoint_mode"));
        environment
                .variable("AWS_IMDS_USE_IPV6")
                .or(() -> profile.get("imds_use_ipv6"))
                .filter(old -> old.value().equalsIgnoreCase("true") && mode.isEmpty())
                .ifPresent(old -> destination.warn(
                        old.name() + " has no effect on Claviger. Set AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE=IPv6"));
        return InstanceProfileCredentialsProvider.builder()
                .asyncCredentialUpdateEnabled(true)
                .build();
    }

    /** Checks the old name of the session token, which boto3 prefers. */
    private void checkToken(Optional<AwsSetting> old, Optional<AwsSetting> token) {
        if (old.isPresent() && token.isEmpty()) {
            destination.warn(old.get().name()
                    + " has no effect on Claviger. Use the name AWS_SESSION_TOKEN, or aws_session_token in a profile");
        } else if (old.isPresent()
                && !old.get().value().equals(token.orElseThrow().value())) {
            destination.warn("boto3 uses " + old.get().name() + ", but Claviger "
                    + token.orElseThrow().name() + ", which differs. Remove the first");
        }
    }

    private AwsCredentialsProvider role(AwsSetting role, AwsProfile profile, Set<String> roles) {
        profile.get("mfa_serial")
                .ifPresent(serial -> destination.warn(serial.name()
                        + " has no effect, because Claviger cannot ask for a code. " + EXPORT_ADVICE + profile.name()));
        if (!roles.add(profile.name())) {
            throw new RejectedException("source_profile leads in a circle back to " + profile);
        }
        Optional<AwsSetting> source = profile.get("source_profile");
        Optional<AwsSetting> kind = profile.get("credential_source");
        if (source.isPresent() == kind.isPresent()) {
            throw new RejectedException(role.name() + " needs either source_profile or credential_source");
        }
        AwsCredentialsProvider caller = source.isPresent()
                ? fromSourceProfile(source.get(), profile, roles)
                : fromCredentialSource(kind.orElseThrow(), profile);
        return roles(role, profile.get("region")).assume(role.value(), profile, caller, destination::warn);
    }

    private AwsCredentialsProvider fromSourceProfile(AwsSetting named, AwsProfile profile, Set<String> roles) {
        AwsProfile source = environment.profile(named.value());
        Optional<AwsCredentialSource> profileSource = source.name().equals(profile.name())
                ? AwsCredentialSource.keys(source)
                : AwsCredentialSource.ofProfile(source);
        return providerFor(
                profileSource.orElseThrow(() -> new RejectedException(named + " names no profile with credentials")),
                source,
                roles);
    }

    private AwsCredentialsProvider fromCredentialSource(AwsSetting kind, AwsProfile profile) {
        // Keys in the environment come before any profile, so the credential source "Environment" has no keys here.
        if (kind.value().equalsIgnoreCase("EcsContainer")) {
            return closeLater(container());
        } else if (kind.value().equalsIgnoreCase("Ec2InstanceMetadata")) {
            return closeLater(machine(profile));
        }
        throw new RejectedException(
                kind + " gives no credentials. Use EcsContainer, Ec2InstanceMetadata or source_profile");
    }

    private StsCredentialsFactory roles(AwsSetting reason, Optional<AwsSetting> regionOfRole) {
        requireModule("sts", "StsClient", reason, "");
        RequiredModule.check("a role of AWS", AwsCredentialsResolver.class, RequiredModule.XML);
        return new StsCredentialsFactory(signInRegion(regionOfRole), newHttpClient(), resources::push);
    }

    private Region signInRegion(Optional<AwsSetting> regionOfRole) {
        return regionOfRole
                .or(() -> environment.setting("aws.region", "AWS_REGION"))
                .or(() -> environment.profile().get("region"))
                .map(set -> Region.of(set.value()))
                .orElse(region);
    }

    private AwsCredentialsProvider singleSignOn(AwsSetting reason, AwsProfile profile) {
        requireModule("sso", "SsoClient", reason, "");
        if (profile.has("sso_session")) {
            requireModule("ssooidc", "SsoOidcClient", reason, "");
        }
        return new SsoCredentialsFactory(
                        environment.path("~/.aws/sso/cache"),
                        hasModule("ssooidc", "SsoOidcClient"),
                        newHttpClient(),
                        resources::push)
                .provider(reason, profile);
    }

    private static boolean hasModule(String module, String client) {
        try {
            Class.forName(
                    "software.amazon.awssdk.services." + module + "." + client,
                    false,
                    AwsCredentialsResolver.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException missing) {
            return false;
        }
    }

    private static void requireModule(String module, String client, AwsSetting reason, String remedy) {
        if (!hasModule(module, client)) {
            throw new RejectedException(
                    "no AWS credentials: " + reason.name() + " needs the module software.amazon.awssdk:" + module
                            + ", which is not on the class path" + remedy);
        }
    }

    @Override
    public void close() {
        resources.forEach(SdkAutoCloseable::close);
    }
}

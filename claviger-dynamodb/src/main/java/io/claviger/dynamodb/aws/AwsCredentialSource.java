package io.claviger.dynamodb.aws;

import io.claviger.RejectedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A source of credentials, which decides the account. The first source that is configured counts. If it fails, no later
 * source is tried, because that could be another account.
 *
 * @param setting the setting that chooses this source. Its value distinguishes identities, and may be a secret
 */
record AwsCredentialSource(CredentialKind kind, AwsSetting setting) {
    enum CredentialKind {
        PROPERTY_KEYS,
        VARIABLE_KEYS,
        WEB_IDENTITY,
        PROFILE_WEB_IDENTITY,
        SINGLE_SIGN_ON,
        ROLE,
        LOGIN,
        PROCESS,
        PROFILE_KEYS,
        /** A file of the old EC2 tools or of boto 2, which only boto3 and the AWS CLI read. */
        LEGACY_FILE,
        CONTAINER,
        MACHINE
    }

    private static final AwsCredentialSource MACHINE =
            new AwsCredentialSource(CredentialKind.MACHINE, new AwsSetting("the role of this machine", ""));
    private static final Pattern ROLE_ARN = Pattern.compile("arn:[^:]*:iam::(\\d+):role/.*");
    private static final Pattern BOTO_KEY = Pattern.compile("(?im)^aws_access_key_id\\s*[=:]");
    private static final Pattern EC2_KEY = Pattern.compile("(?m)^\\s*AWSAccessKeyId\\s*=");

    /** Returns the source that Claviger uses, in the order of the AWS SDK for Java. */
    static AwsCredentialSource of(AwsEnvironment environment, AwsProfile profile) {
        return by(CredentialKind.PROPERTY_KEYS, environment.property("aws.accessKeyId"))
                .or(() -> by(CredentialKind.VARIABLE_KEYS, environment.variable("AWS_ACCESS_KEY_ID")))
                .or(() -> webIdentity(environment, profile))
                .or(() -> ofProfile(profile))
                .orElseGet(() -> ofHost(environment));
    }

    private static Optional<AwsCredentialSource> webIdentity(AwsEnvironment environment, AwsProfile profile) {
        return tokenFile(environment)
                .map(file -> environment
                        .setting("aws.roleArn", "AWS_ROLE_ARN")
                        .map(role -> new AwsCredentialSource(
                                CredentialKind.WEB_IDENTITY, new AwsSetting(file.name(), role.value())))
                        .or(() -> completeRole(profile))
                        .orElseThrow(() -> new RejectedException(file.name() + " also needs AWS_ROLE_ARN")));
    }

    /** Returns a role that the profile can assume by itself. The role decides the account, whichever token is used. */
    private static Optional<AwsCredentialSource> completeRole(AwsProfile profile) {
        return ofProfile(profile)
                .filter(source -> source.isWebIdentity()
                        || (source.kind == CredentialKind.ROLE
                                && (profile.has("source_profile") || profile.has("credential_source"))));
    }

    static Optional<AwsSetting> tokenFile(AwsEnvironment environment) {
        return environment.setting("aws.webIdentityTokenFile", "AWS_WEB_IDENTITY_TOKEN_FILE");
    }

    /** Returns the source of a profile alone; empty = it has none. */
    static Optional<AwsCredentialSource> ofProfile(AwsProfile profile) {
        Optional<AwsSetting> role = profile.get("role_arn");
        Optional<AwsSetting> tokenFile = profile.get("web_identity_token_file");
        if (role.isPresent() && tokenFile.isPresent()) {
            return by(
                    CredentialKind.PROFILE_WEB_IDENTITY,
                    Optional.of(
                            new AwsSetting(tokenFile.get().name(), role.get().value())));
        }
        if (singleSignOn(profile).isEmpty()
                && (profile.has("sso_session") || profile.has("sso_start_url") || profile.has("sso_region"))) {
            // The SDK takes no other source from a profile with an incomplete single sign-on.
            return Optional.empty();
        }
        return singleSignOn(profile)
                .or(() -> by(CredentialKind.ROLE, role))
                .or(() -> by(CredentialKind.LOGIN, profile.get("login_session")))
                .or(() -> by(CredentialKind.PROCESS, profile.get("credential_process")))
                .or(() -> keys(profile));
    }

    private static Optional<AwsCredentialSource> singleSignOn(AwsProfile profile) {
        return by(CredentialKind.SINGLE_SIGN_ON, profile.get("sso_account_id").or(() -> profile.get("sso_role_name")));
    }

    static Optional<AwsCredentialSource> keys(AwsProfile profile) {
        return by(CredentialKind.PROFILE_KEYS, profile.get("aws_access_key_id"));
    }

    private static AwsCredentialSource ofHost(AwsEnvironment environment) {
        return by(
                        CredentialKind.CONTAINER,
                        environment
                                .setting("aws.containerCredentialsPath", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
                                .or(() -> environment.setting(
                                        "aws.containerCredentialsFullUri", "AWS_CONTAINER_CREDENTIALS_FULL_URI")))
                .orElse(MACHINE);
    }

    /** Returns the source that boto3 and the AWS CLI use. */
    static AwsCredentialSource ofBoto3(AwsEnvironment environment, AwsProfile profile) {
        return by(CredentialKind.VARIABLE_KEYS, environment.variable("AWS_ACCESS_KEY_ID"))
                .or(() -> by(
                        CredentialKind.ROLE,
                        profile.get("role_arn").filter(role -> !profile.has("web_identity_token_file"))))
                .or(() -> webIdentityOfBoto3(environment, profile))
                .or(() -> singleSignOn(profile))
                .or(() -> keys(profile).filter(keys -> profile.hasKeysInCredentialsFile()))
                .or(() -> by(CredentialKind.LOGIN, profile.get("login_session")))
                .or(() -> by(CredentialKind.PROCESS, profile.get("credential_process")))
                .or(() -> keys(profile))
                .or(() -> by(CredentialKind.LEGACY_FILE, legacyFile(environment)))
                .orElseGet(() -> ofHost(environment));
    }

    /** boto3 takes the file and the role each from its variable, or else from the profile. */
    private static Optional<AwsCredentialSource> webIdentityOfBoto3(AwsEnvironment environment, AwsProfile profile) {
        Optional<AwsSetting> variable = environment.variable("AWS_WEB_IDENTITY_TOKEN_FILE");
        return variable.or(() -> profile.get("web_identity_token_file")).map(file -> {
            Optional<AwsSetting> role = environment.variable("AWS_ROLE_ARN").or(() -> profile.get("role_arn"));
            String name = file.name() + role.map(set -> " with " + set.name()).orElse("");
            return new AwsCredentialSource(
                    variable.isPresent() ? CredentialKind.WEB_IDENTITY : CredentialKind.PROFILE_WEB_IDENTITY,
                    new AwsSetting(name, role.map(AwsSetting::value).orElse("")));
        });
    }

    private static Optional<AwsSetting> legacyFile(AwsEnvironment environment) {
        List<AwsSetting> botoFiles = environment
                .variable("BOTO_CONFIG")
                .map(List::of)
                .orElse(List.of(
                        new AwsSetting("/etc/boto.cfg", "/etc/boto.cfg"), new AwsSetting("~/.boto", "~/.boto")));
        return environment
                .variable("AWS_CREDENTIAL_FILE")
                .filter(file -> contains(environment.path(file.value()), EC2_KEY))
                .or(() -> botoFiles.stream()
                        .filter(file -> contains(environment.path(file.value()), BOTO_KEY))
                        .findFirst());
    }

    private static boolean contains(Path file, Pattern key) {
        try {
            return Files.isRegularFile(file)
                    && key.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                            .find();
        } catch (IOException unreadable) {
            // boto3 gets no key from it either.
            return false;
        }
    }

    private static Optional<AwsCredentialSource> by(CredentialKind kind, Optional<AwsSetting> setting) {
        return setting.map(set -> new AwsCredentialSource(kind, set));
    }

    boolean isSameAs(AwsCredentialSource other) {
        return (kind == other.kind || (isWebIdentity() && other.isWebIdentity()))
                && setting.value().equals(other.setting.value());
    }

    private boolean isWebIdentity() {
        return kind == CredentialKind.WEB_IDENTITY || kind == CredentialKind.PROFILE_WEB_IDENTITY;
    }

    /** Whether the settings alone show that both sources belong to one account. */
    boolean hasAccountOf(AwsCredentialSource other) {
        return account().isPresent() && account().equals(other.account());
    }

    private Optional<String> account() {
        if (kind == CredentialKind.SINGLE_SIGN_ON) {
            return Optional.of(setting.value());
        }
        Matcher role = ROLE_ARN.matcher(setting.value());
        return role.matches() ? Optional.of(role.group(1)) : Optional.empty();
    }

    /** Whether this source comes before every profile, for boto3 too. */
    boolean precedesProfiles() {
        return kind == CredentialKind.PROPERTY_KEYS || kind == CredentialKind.VARIABLE_KEYS;
    }

    /** Whether no setting of the user has chosen this source. */
    boolean isHostRole() {
        return kind == CredentialKind.CONTAINER || kind == CredentialKind.MACHINE;
    }

    /**
     * Finds out whether boto3 prefers another of the configured sources.
     *
     * @param otherSource receives the problem if it does
     * @param otherAccount receives the problem if boto3 uses a source that Claviger lacks, so that the role of the host
     *     would be used instead
     */
    void compareWithBoto3(
            AwsEnvironment environment,
            AwsProfile profile,
            Consumer<String> otherSource,
            Consumer<String> otherAccount) {
        if (setting.name().startsWith("-D")) {
            // A system property is meant for this JVM alone.
            return;
        }
        AwsCredentialSource theirs = ofBoto3(environment, profile);
        if (isSameAs(theirs)) {
            return;
        }
        String boto3 = "boto3 and the AWS CLI sign in with " + theirs.setting.name();
        if (isHostRole()) {
            otherAccount.accept(
                    boto3 + ", which Claviger cannot use. It would take " + setting.name()
                            + ", perhaps in another account. Remove that setting, or move the credentials to a profile of their own");
            return;
        }
        otherSource.accept(boto3 + ", but Claviger with " + setting.name()
                + ". They may use tables of different accounts. Remove one of the two settings");
    }

    @Override
    public String toString() {
        return setting.name();
    }
}

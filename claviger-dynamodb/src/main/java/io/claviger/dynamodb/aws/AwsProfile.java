package io.claviger.dynamodb.aws;

import io.claviger.RejectedException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;

/**
 * A profile of AWS's tools. A profile that does not exist has no settings.
 *
 * @param files the credentials file and the config file together
 * @param credentialsFile the credentials file alone
 */
record AwsProfile(String name, ProfileFile files, ProfileFile credentialsFile) {
    /** The keys that cannot lead to another table. If not in lower case, they are ignored, as by the SDK. */
    private static final Set<String> SAME_TABLE_KEYS = Set.of(
            "role_session_name",
            "duration_seconds",
            "external_id",
            "mfa_serial",
            "aws_security_token",
            "imds_use_ipv6",
            "ec2_metadata_service_endpoint_mode",
            "use_fips_endpoint",
            "use_dualstack_endpoint");

    static AwsProfile empty() {
        ProfileFile none = ProfileFile.aggregator().build();
        return new AwsProfile("", none, none);
    }

    boolean exists() {
        return files.profile(name).isPresent();
    }

    boolean has(String key) {
        return get(key).isPresent();
    }

    /** @throws RejectedException if the key is not in lower case, which only boto3 and the AWS CLI accept */
    Optional<AwsSetting> get(String key) {
        Map<String, String> all = files.profile(name).map(Profile::properties).orElse(Map.of());
        for (String written : all.keySet()) {
            if (written.equalsIgnoreCase(key) && !all.containsKey(key) && !SAME_TABLE_KEYS.contains(key)) {
                throw new RejectedException(written + " of " + this + " is not in lower case. Write " + key);
            }
        }
        return Optional.ofNullable(all.get(key))
                .filter(value -> !value.isBlank())
                .map(value -> new AwsSetting(key + " of " + this, value));
    }

    /** @throws RejectedException if the key is missing */
    AwsSetting require(String key, AwsSetting reason) {
        return get(key).orElseThrow(() -> new RejectedException(reason.name() + " also needs " + key));
    }

    /**
     * Returns a setting of the section that a key of the profile names.
     *
     * @param reference a key such as {@code sso_session}
     * @param kind the first word of the section's title, such as {@code sso-session}
     * @throws RejectedException if that section does not exist
     */
    Optional<AwsSetting> inSection(String reference, String kind, String key) {
        return get(reference).flatMap(named -> {
            String title = "[" + kind + " " + named.value() + "]";
            return files.getSection(kind, named.value())
                    .orElseThrow(() -> new RejectedException(
                            named.name() + " names the section " + title + ", which the config file lacks"))
                    .property(key)
                    .map(value -> new AwsSetting(key + " of " + title, value));
        });
    }

    boolean hasKeysInCredentialsFile() {
        return credentialsFile
                .profile(name)
                .flatMap(profile -> profile.property("aws_access_key_id"))
                .isPresent();
    }

    @Override
    public String toString() {
        return "the profile '" + name + "'";
    }
}

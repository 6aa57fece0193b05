package io.claviger.dynamodb.aws;

import io.claviger.RejectedException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Resolves the account, region and endpoint from the settings. Together they decide which table a name means.
 *
 * <p>Two clients with different tables can hold the same lock, so <b>no release may choose differently than the one
 * before</b>. The order is that of the AWS SDK for Java, with {@code AWS_DEFAULT_REGION} before the profile. Any other
 * setting may confirm that choice, or fill a gap. If it can lead to another table, it is refused.
 */
public final class AwsDestinationResolver {
    /** Emulators put other words in place of the region. */
    private static final Pattern ARN = Pattern.compile("arn:[^:]*:dynamodb:([a-z]{2,8}(?:-[a-z]{1,20}){1,3}-\\d+):.*");

    private final AwsEnvironment environment;
    private final AwsOptions options;
    private final AwsProfile profile;
    private final AwsCredentialSource credentialSource;

    /**
     * Reads the settings, and compares them with what boto3 would choose.
     *
     * @throws RejectedException if settings contradict each other, or if one cannot be used
     */
    public AwsDestinationResolver(AwsEnvironment environment, AwsOptions options) {
        this.environment = environment;
        this.options = options;
        this.profile = environment.profile();
        this.credentialSource = AwsCredentialSource.of(environment, profile);
        environment.unexpandedPaths().forEach(this::checkUnreadFile);
        checkDefaultProfile();
        checkProfileExists();
        credentialSource.compareWithBoto3(
                environment, profile, this::differsFromBoto3, problem -> refuseUnless(isTableAnArn(), problem));
        compareRegionWithBoto3();
    }

    /** An ARN has the account and the region of its table, so other credentials reach the same table or none. */
    private boolean isTableAnArn() {
        return options.table().flatMap(AwsDestinationResolver::regionOfArn).isPresent();
    }

    /** That matters only for locks that are shared with lynk's clients. A command for tables does not know their users. */
    void differsFromBoto3(String problem) {
        if (options.sharedWithBoto3() && !isTableAnArn()) {
            refuseUnless(options.table().isEmpty(), problem);
        }
    }

    private void refuseUnless(boolean sameTable, String problem) {
        if (!sameTable) {
            throw new RejectedException(problem);
        }
        warn(problem);
    }

    /** A file that was not read is harmless if no profile has a say in the account, the region or the endpoint. */
    private void checkUnreadFile(AwsSetting path) {
        AwsProfile none = AwsProfile.empty();
        boolean accountAndRegion = isTableAnArn()
                || (credentialSource.precedesProfiles() && region(none).isPresent());
        refuseUnless(
                accountAndRegion && endpoint(none).isPresent(),
                path + " is not a file, because Claviger expands neither $VARIABLE nor ~USER. Write the full path");
    }

    private void checkDefaultProfile() {
        AwsProfile theirs = environment.boto3Profile();
        if (theirs.name().equals(profile.name())) {
            return;
        }
        AwsCredentialSource theirSource = AwsCredentialSource.of(environment, theirs);
        if (!credentialSource.isSameAs(theirSource)) {
            refuseUnless(
                    isTableAnArn() || credentialSource.hasAccountOf(AwsCredentialSource.ofBoto3(environment, theirs)),
                    difference(theirs, "other credentials"));
        }
        if (!region(profile).map(AwsSetting::value).equals(region(theirs).map(AwsSetting::value))) {
            refuseUnless(isTableAnArn(), difference(theirs, "another region"));
        }
        boolean sameUrl =
                endpoint(profile).map(AwsSetting::value).equals(endpoint(theirs).map(AwsSetting::value));
        if (!sameUrl || !endpointVariant(profile).equals(endpointVariant(theirs))) {
            refuseUnless(sameUrl, difference(theirs, "another endpoint"));
        }
    }

    private String difference(AwsProfile theirs, String what) {
        String ours = environment
                .profileSetting()
                .map(set -> " of " + set.name())
                .orElse(", which Claviger uses without AWS_PROFILE");
        return "AWS_DEFAULT_PROFILE names " + theirs + ", which has " + what + " than " + profile + ours
                + ". Set AWS_PROFILE and AWS_DEFAULT_PROFILE to the profile of the table";
    }

    private void checkProfileExists() {
        Optional<AwsSetting> named = environment.profileSetting().or(() -> environment.variable("AWS_DEFAULT_PROFILE"));
        if (named.isEmpty()
                || named.get().value().equals("default")
                || (named.get().value().isEmpty()
                        && !environment.profile("default").exists())
                || environment.profile(named.get().value()).exists()) {
            return;
        }
        refuseUnless(
                isTableAnArn() || !credentialSource.isHostRole(),
                named.get() + " names a profile that does not exist. Create the profile, or remove the setting");
    }

    private void compareRegionWithBoto3() {
        Optional<AwsSetting> ours = region().filter(set -> set.name().equals("AWS_REGION"));
        if (ours.isEmpty()) {
            return;
        }
        // It is usual to override the region of a profile, and the AWS CLI follows AWS_REGION too.
        environment
                .variable("AWS_DEFAULT_REGION")
                .or(() -> options.sharedWithBoto3() ? environment.boto3Profile().get("region") : Optional.empty())
                .filter(theirs -> !theirs.value().equals(ours.get().value()))
                .ifPresent(
                        theirs -> differsFromBoto3(
                                "boto3 takes the region from " + theirs + ", but Claviger from " + ours.get()
                                        + ". They use different tables. Set AWS_REGION and AWS_DEFAULT_REGION to the same region"));
    }

    /** Returns the configured region, which may be invalid; empty = that of the machine, or else of the table's ARN. */
    public Optional<AwsSetting> region() {
        return region(profile);
    }

    private Optional<AwsSetting> region(AwsProfile from) {
        return options.region()
                .map(name -> new AwsSetting("the option region", name))
                .or(() -> environment.setting("aws.region", "AWS_REGION"))
                .or(() -> environment.variable("AWS_DEFAULT_REGION"))
                .or(() -> from.get("region"));
    }

    /** Returns the region in the ARN of a table; empty = the text is the name of a table. */
    public static Optional<String> regionOfArn(String table) {
        Matcher arn = ARN.matcher(table);
        return arn.matches() ? Optional.of(arn.group(1)) : Optional.empty();
    }

    /** @throws RejectedException if the table is an ARN of another region */
    public static void checkRegionOfArn(String table, AwsSetting region) {
        regionOfArn(table).filter(own -> !own.equals(region.value())).ifPresent(own -> {
            throw new RejectedException("the ARN of the table has the region '" + own + "', which differs from "
                    + region + ". Correct the ARN, or choose its region, for example with ?region=" + own);
        });
    }

    /** Returns the configured endpoint, which may be invalid; empty = that of the region. The SDK finds the same one. */
    public Optional<AwsSetting> endpoint() {
        return endpoint(profile);
    }

    private Optional<AwsSetting> endpoint(AwsProfile from) {
        if (options.endpoint().isPresent()) {
            return options.endpoint().map(given -> new AwsSetting("the option endpoint", given.toString()));
        }
        if (ignoresEndpoints(from)) {
            return Optional.empty();
        }
        return environment
                .property("aws.endpointUrlDynamoDb")
                .or(() -> environment.property("aws.endpointUrl"))
                .or(() -> environment.rawVariable("AWS_ENDPOINT_URL_DYNAMODB"))
                .or(() -> environment.rawVariable("AWS_ENDPOINT_URL"))
                .or(() -> from.inSection("services", "services", "dynamodb.endpoint_url"))
                .or(() -> from.get("dynamodb.endpoint_url"))
                .or(() -> from.get("endpoint_url"));
    }

    private boolean ignoresEndpoints(AwsProfile from) {
        return isOn("aws.ignoreConfiguredEndpointUrls", "ignore_configured_endpoint_urls", from);
    }

    /** All variants of a region's endpoint have the same tables. */
    private List<Boolean> endpointVariant(AwsProfile from) {
        return List.of(
                isOn("aws.useFipsEndpoint", "use_fips_endpoint", from),
                isOn("aws.useDualstackEndpoint", "use_dualstack_endpoint", from));
    }

    private boolean isOn(String property, String key, AwsProfile from) {
        return environment
                .setting(property, "AWS_" + key.toUpperCase(Locale.ROOT))
                .or(() -> from.get(key))
                .filter(set -> set.value().equalsIgnoreCase("true"))
                .isPresent();
    }

    AwsEnvironment environment() {
        return environment;
    }

    AwsCredentialSource credentialSource() {
        return credentialSource;
    }

    void warn(String line) {
        options.warnings().accept(line);
    }
}

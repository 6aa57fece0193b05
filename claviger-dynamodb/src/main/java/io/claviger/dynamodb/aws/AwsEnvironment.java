package io.claviger.dynamodb.aws;

import io.claviger.RejectedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.profiles.ProfileFile;

/** The variables, system properties and profiles of a process. Most blank values count as not set. Immutable. */
public final class AwsEnvironment {
    private final Function<String, @Nullable String> variables;
    private final Function<String, @Nullable String> properties;
    private final ProfileFile credentialsFile;
    private final ProfileFile profiles;
    private final List<AwsSetting> unexpandedPaths = new ArrayList<>();

    /**
     * Reads the files of the profiles.
     *
     * @throws RejectedException if a file is malformed
     */
    AwsEnvironment(Function<String, @Nullable String> variables, Function<String, @Nullable String> properties) {
        this.variables = variables;
        this.properties = properties;
        ProfileFile.Aggregator both = ProfileFile.aggregator();
        Optional<ProfileFile> credentials = read(
                rawSetting("aws.sharedCredentialsFile", "AWS_SHARED_CREDENTIALS_FILE"),
                "credentials",
                ProfileFile.Type.CREDENTIALS);
        credentials.ifPresent(both::addFile);
        read(rawSetting("aws.configFile", "AWS_CONFIG_FILE"), "config", ProfileFile.Type.CONFIGURATION)
                .ifPresent(both::addFile);
        this.credentialsFile =
                credentials.orElseGet(() -> ProfileFile.aggregator().build());
        this.profiles = both.build();
    }

    /**
     * Returns the environment of this process.
     *
     * @throws RejectedException if a file of profiles is malformed
     */
    public static AwsEnvironment ofProcess() {
        return new AwsEnvironment(System::getenv, System::getProperty);
    }

    private Optional<ProfileFile> read(Optional<AwsSetting> named, String defaultPath, ProfileFile.Type type) {
        Path path = path(named.map(AwsSetting::value).orElse("~/.aws/" + defaultPath));
        if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
            named.filter(set -> set.value().matches("~[^/].*|.*\\$.*")).ifPresent(unexpandedPaths::add);
            return Optional.empty();
        }
        try {
            return Optional.of(ProfileFile.builder().content(path).type(type).build());
        } catch (RuntimeException malformed) {
            throw new RejectedException("cannot read the AWS profiles in " + path + ": " + malformed.getMessage());
        }
    }

    /** Returns the settings for files of profiles that only boto3 finds, because it expands $VARIABLE and ~USER. */
    List<AwsSetting> unexpandedPaths() {
        return List.copyOf(unexpandedPaths);
    }

    /** Returns a path, with the home directory in place of a leading {@code ~/}. */
    Path path(String text) {
        if (!text.startsWith("~/")) {
            return Path.of(text);
        }
        Optional<AwsSetting> home =
                variable("HOME").or(() -> variable("USERPROFILE")).or(() -> property("user.home"));
        return Path.of(home.map(AwsSetting::value).orElse("") + text.substring(1));
    }

    Optional<AwsSetting> variable(String name) {
        return rawVariable(name).filter(set -> !set.value().isEmpty());
    }

    /** Returns a variable even if it is blank. */
    Optional<AwsSetting> rawVariable(String name) {
        return Optional.ofNullable(variables.apply(name)).map(value -> new AwsSetting(name, value.strip()));
    }

    Optional<AwsSetting> property(String name) {
        return Optional.ofNullable(properties.apply(name))
                .filter(value -> !value.isBlank())
                .map(value -> new AwsSetting("-D" + name, value.strip()));
    }

    /** Returns a system property, or else a variable. */
    Optional<AwsSetting> setting(String property, String variable) {
        return property(property).or(() -> variable(variable));
    }

    /** For the SDK, a blank name of a profile or of its file is a name like any other. */
    private Optional<AwsSetting> rawSetting(String property, String variable) {
        return Optional.ofNullable(properties.apply(property))
                .map(value -> new AwsSetting("-D" + property, value.strip()))
                .or(() -> rawVariable(variable));
    }

    /** Returns the setting that names the profile in use; empty = the profile {@code default}. */
    Optional<AwsSetting> profileSetting() {
        return rawSetting("aws.profile", "AWS_PROFILE");
    }

    /** Returns the profile in use. */
    AwsProfile profile() {
        return profile(profileSetting().map(AwsSetting::value).orElse("default"));
    }

    /** Returns the profile of that name, which may not exist. */
    AwsProfile profile(String name) {
        return new AwsProfile(name, profiles, credentialsFile);
    }

    /** Returns the profile that boto3 uses. */
    AwsProfile boto3Profile() {
        return variable("AWS_DEFAULT_PROFILE").map(set -> profile(set.value())).orElseGet(this::profile);
    }
}

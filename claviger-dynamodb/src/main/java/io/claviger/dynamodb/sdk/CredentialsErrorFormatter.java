package io.claviger.dynamodb.sdk;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Explains in one line why there are no credentials. The SDK reports a failure for each source that it checked, even if
 * nothing is configured there. This class keeps only the failures of configured sources.
 */
public final class CredentialsErrorFormatter {
    /** The explanation if no source of credentials is configured. */
    public static final String NONE =
            "no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, name a profile, or give this machine a role";

    private static final Pattern MISSING_MODULE =
            Pattern.compile("'?(\\w+)'? service module must be on the class ?path");
    private static final Pattern EMPTY_PROFILE = Pattern.compile("no credentials for profile '([\\w. @/+-]{1,100})'");

    /** The text between the SDK's list of sources and its list of their failures. */
    private static final String FAILURES = ") : [";

    private static final String PROVIDER_MARKER = "CredentialsProvider(";
    private static final Pattern ENTRY_SEPARATOR = Pattern.compile(", (?=[A-Z][A-Za-z]{1,30}CredentialsProvider\\()");

    /**
     * The description of each source for messages. The role of a machine is missing, since the SDK cannot know whether
     * the machine should have one.
     */
    private static final Map<String, String> SOURCE_DESCRIPTIONS = Map.of(
            "SystemProperty", "the access key that is set up",
            "EnvironmentVariable", "the access key that is set up",
            "WebIdentityTokenFile", "the web identity that is set up",
            "Profile", "the profile that is set up",
            "Container", "the credentials of the container that are set up");

    /** The beginnings of the failures of sources where nothing is configured. */
    private static final List<String> UNCONFIGURED_PREFIXES = List.of(
            "Unable to load credentials from system settings. Access key must be specified",
            "Either the environment variable AWS_WEB_IDENTITY_TOKEN_FILE",
            "Profile file contained no credentials",
            "Cannot fetch credentials from container - neither");

    private static final Pattern MISSING_FILE = Pattern.compile("^java\\.nio\\.file\\.NoSuchFileException: ");
    private static final Pattern EXCEPTION = Pattern.compile("^[a-z][\\w.]*\\.\\w+Exception: ");
    private static final Pattern SERVICE = Pattern.compile(" \\(Service: .*", Pattern.DOTALL);
    private static final String PROCESS = "Failed to refresh process-based credentials";

    private CredentialsErrorFormatter() {}

    /** Returns the explanation, without a full stop. */
    public static String explain(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        Matcher module = MISSING_MODULE.matcher(message);
        if (module.find()) {
            return NONE + "; those that are set up need the module " + module.group(1)
                    + " of the AWS SDK, which is not here";
        }
        List<String> parts = new ArrayList<>(List.of(NONE));
        parts.addAll(configuredSourceFailures(message));
        Matcher profile = EMPTY_PROFILE.matcher(message);
        if (profile.find() && !profile.group(1).equals("default")) {
            parts.add("the profile '" + profile.group(1) + "' has none");
        }
        return String.join("; ", parts);
    }

    /** Returns the explanation for the failure of one setting, without a full stop. */
    public static String explainFor(String setting, Throwable failure) {
        String why;
        if (failure instanceof TimeoutException) {
            why = "no answer in time";
        } else if (ProxiedRequestException.in(failure).isPresent() || NetworkErrorFormatter.isUntrusted(failure)) {
            why = NetworkErrorFormatter.reason(failure);
        } else {
            why = reason(Objects.toString(failure.getMessage(), failure.toString()));
        }
        return "no AWS credentials from " + setting + ": " + why;
    }

    private static List<String> configuredSourceFailures(String message) {
        List<String> found = new ArrayList<>();
        int list = message.indexOf(FAILURES);
        if (list < 0) {
            return found;
        }
        for (String entry : ENTRY_SEPARATOR.split(
                message.substring(list + FAILURES.length()).replaceFirst("\\]$", ""), -1)) {
            int marker = entry.indexOf(PROVIDER_MARKER);
            int end = entry.indexOf("): ");
            String source = marker < 0 ? null : SOURCE_DESCRIPTIONS.get(entry.substring(0, marker));
            if (source != null && end >= 0) {
                String why = entry.substring(end + "): ".length());
                if (UNCONFIGURED_PREFIXES.stream().noneMatch(why::startsWith)) {
                    found.add(source + ": " + reason(why));
                }
            }
        }
        return found;
    }

    private static String reason(String why) {
        if (why.startsWith(PROCESS)) {
            return "its credential_process fails; run it to see why";
        }
        String text = SERVICE.matcher(why).replaceFirst("");
        text = MISSING_FILE.matcher(text).replaceFirst("there is no file ");
        text = EXCEPTION.matcher(text).replaceFirst("");
        return NetworkErrorFormatter.shortened(text).replaceFirst("\\.$", "");
    }
}

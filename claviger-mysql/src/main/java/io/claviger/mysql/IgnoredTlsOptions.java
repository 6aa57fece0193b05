package io.claviger.mysql;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Finds the options about TLS that MariaDB's driver would ignore in a JDBC URL, such as those of MySQL's Connector/J. */
final class IgnoredTlsOptions {
    private static final String TLS_WORD = "(ssl|tls|cert|keystore|truststore|keymanager|trustmanager|fips)";
    private static final Pattern ABOUT_TLS = Pattern.compile("(?is).*" + TLS_WORD + ".*");
    private static final Pattern INSIDE_VALUE = Pattern.compile("(?i)[;?,\\s]\\w{0,20}" + TLS_WORD + "\\w{0,30}=");
    private static final Pattern UNVERIFIED = Pattern.compile("(?i)trust|required");
    private static final Pattern OFF = Pattern.compile("(?i)false|no|0|disabled?");

    /** The options that have their effect whenever TLS is on. */
    private static final Pattern WITH_TLS = Pattern.compile("(?i)useSsl|requireSsl|trustServerCertificate"
            + "|disableSslHostnameVerification|tlsSocketType|enabledSsl(Cipher|Protocol)Suites|fallbackToSystem\\w+"
            + "|keyStore(Password|Type)?|clientCertificateKeyStore(Url|Password|Type)");

    /** The options that have it only if the server is verified. */
    private static final Pattern WITH_VERIFICATION = Pattern.compile("(?i)verifyServerCertificate|serverSslCert"
            + "|trustStore(Password|Type)?|trustCertificateKeyStore(Url|Password|Type)");

    /** The options that certainly ask for TLS, or for a check of the server. */
    private static final Pattern DEMAND = Pattern.compile("(?i)(amp;)?(ssl[-_]?(mode|ca)|useSsl|requireSsl"
            + "|verifyServerCertificate|serverSslCert|trustStore|trustCertificateKeyStoreUrl)");

    private IgnoredTlsOptions() {}

    static boolean isAboutTls(String name) {
        return ABOUT_TLS.matcher(name).matches();
    }

    /** Returns whether a wrong separator has made an option about TLS a part of this one. */
    static boolean hidesOne(String name, String value) {
        return !name.toLowerCase(Locale.ROOT).endsWith("password")
                && INSIDE_VALUE.matcher(value).find();
    }

    /** Returns a name for a message. An odd one may be the rest of a password. */
    static String shown(String name) {
        return name.matches("(amp;)?[A-Za-z._-]{1,50}") ? name : "…";
    }

    /** @throws IllegalArgumentException if the driver would connect with less protection than the URL asks for */
    static void refuse(MySqlUrl.Jdbc jdbc) {
        List<String> ignored = find(jdbc);
        if (!ignored.isEmpty()) {
            throw new IllegalArgumentException("MariaDB's driver would ignore what the URL says about TLS in: "
                    + String.join(", ", ignored)
                    + ". Set sslMode=verify-full, use that driver's names, and write only & between options");
        }
    }

    static List<String> find(MySqlUrl.Jdbc jdbc) {
        Map<String, String> options = new LinkedHashMap<>();
        for (String option : jdbc.driverOptions()) {
            String[] pair = option.split("=", 2);
            options.put(pair[0], pair.length == 2 ? pair[1] : "");
        }
        String mode = mode(jdbc, options);
        if (OFF.matcher(mode).matches()) {
            // Files and versions may stay in the URL while TLS is turned off, but a demand contradicts that.
            options.keySet().removeIf(name -> !name.matches("(?i)requireSsl|verifyServerCertificate"));
        }
        boolean isOn = !mode.isEmpty() && !OFF.matcher(mode).matches();
        boolean verifies = isOn && !UNVERIFIED.matcher(mode).matches();
        // The driver's older options overrule sslMode.
        Predicate<String> hasEffect = name -> name.equalsIgnoreCase("sslMode")
                ? verifies || UNVERIFIED.matcher(options.getOrDefault(name, "")).matches()
                : (isOn && WITH_TLS.matcher(name).matches())
                        || (verifies && WITH_VERIFICATION.matcher(name).matches());
        return options.entrySet().stream()
                .filter(option -> hidesOne(option.getKey(), option.getValue())
                        || (DEMAND.matcher(option.getKey()).matches()
                                && !OFF.matcher(option.getValue()).matches()
                                && !hasEffect.test(option.getKey())))
                .map(option -> shown(option.getKey()))
                .toList();
    }

    /** Returns the mode that the driver chooses; empty if the URL names none. It reads its older options case-sensitively. */
    private static String mode(MySqlUrl.Jdbc jdbc, Map<String, String> options) {
        Predicate<String> isSet = name -> options.getOrDefault(name, "0").matches("true|1|");
        if (isSet.test("useSsl") || isSet.test("useSSL")) {
            return isSet.test("trustServerCertificate") ? "trust" : "verify-full";
        }
        // A host can have a mode of its own, and a plugin for credentials can turn TLS on.
        if (jdbc.location().matches("(?is).*\\(ssl-?mode=.*") || options.containsKey("credentialType")) {
            return "verify-full";
        }
        Map<String, String> anyCase = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        anyCase.putAll(options);
        return anyCase.getOrDefault(
                "sslMode", OFF.matcher(anyCase.getOrDefault("useSsl", "")).matches() ? "disable" : "");
    }
}

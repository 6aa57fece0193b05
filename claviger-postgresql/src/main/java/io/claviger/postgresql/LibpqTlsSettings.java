package io.claviger.postgresql;

import java.io.File;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * Gives the driver's settings for TLS the meaning that they have in libpq (P10).
 *
 * @param home the directory with libpq's default files; empty for a JDBC URL, which keeps the driver's defaults
 */
record LibpqTlsSettings(Optional<String> home) {
    static final String MIN_VERSION = "ssl_min_protocol_version";
    static final String MAX_VERSION = "ssl_max_protocol_version";

    /** Marks a key that no setting has named. It may be meant for another server, so it is left out if it cannot be read. */
    static final String OPTIONAL_KEY = "claviger.optionalKey";

    private static final List<String> VERSIONS = List.of("tlsv1", "tlsv1.1", "tlsv1.2", "tlsv1.3");

    /** The options that the driver does not know. */
    private static final List<String> OWN_CHECKS = List.of("sslcrl", "sslcrldir", MIN_VERSION, MAX_VERSION);

    /**
     * Removes the checks of TLS that always hold.
     *
     * @throws IllegalArgumentException if a check is invalid, or would have no effect
     */
    static void check(Map<String, String> settings) {
        for (String name : List.of(MIN_VERSION, MAX_VERSION)) {
            if (rank(settings.getOrDefault(name, "TLSv1")) < 0) {
                throw PostgresUrl.invalid(name + " or its variable is invalid. Use TLSv1.2 or TLSv1.3");
            }
        }
        // Java keeps these limits anyway.
        settings.remove(MAX_VERSION, "TLSv1.3");
        settings.computeIfPresent(MIN_VERSION, (name, version) -> rank(version) < rank("TLSv1.3") ? null : version);
        for (String name : OWN_CHECKS) {
            if (settings.containsKey(name) && settings.containsKey("sslfactory")) {
                throw PostgresUrl.invalid(
                        name + " or its variable has no effect beside sslfactory. Remove one of them");
            }
        }
        if (!List.of("allow", "disable", "require").contains(settings.getOrDefault("sslcertmode", "allow"))) {
            throw PostgresUrl.invalid("sslcertmode or its variable is invalid. Use allow, disable or require");
        }
    }

    static boolean allowsPlainText(String mode) {
        return List.of("disable", "allow", "prefer").contains(mode);
    }

    /** Returns the position of a version of TLS among all versions; -1 if it is unknown. */
    static int rank(String version) {
        return VERSIONS.indexOf(version.toLowerCase(Locale.ROOT));
    }

    /** Completes the settings of one connection. <b>Blocks</b> while it checks files. */
    void apply(Properties settings) {
        if ("disable".equalsIgnoreCase(settings.getProperty("sslmode"))) {
            return;
        }
        home.ifPresent(folder -> useFiles(settings, folder + "/.postgresql/"));
        if ("disable".equals(settings.getProperty("sslcertmode"))) {
            settings.put("sslcert", "");
            settings.put("sslkey", "");
        }
        boolean system = "system".equals(settings.getProperty("sslrootcert"));
        if (system) {
            // Anybody can get a certificate of a public CA, so only the name proves something.
            settings.put("sslmode", "verify-full");
        }
        if (OWN_CHECKS.stream().anyMatch(settings::containsKey)
                || (system && settings.containsKey("sslkey"))
                || TlsClientKeyLoader.isPem(settings.getProperty("sslkey", ""))) {
            settings.putIfAbsent("sslfactory", LibpqSslFactory.class.getName());
        } else if (system) {
            settings.putIfAbsent("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
        }
    }

    private static void useFiles(Properties settings, String folder) {
        useDefault(settings, "sslrootcert", folder + "root.crt");
        if (!settings.containsKey("sslcrldir")) {
            useDefault(settings, "sslcrl", folder + "root.crl");
        }
        String certificate = settings.getProperty("sslcert", folder + "postgresql.crt");
        if (new File(certificate).exists()) {
            if (!settings.containsKey("sslkey")) {
                settings.put(OPTIONAL_KEY, "");
                Stream.of("postgresql.pk8", "postgresql.key")
                        .forEach(key -> useDefault(settings, "sslkey", folder + key));
            }
            if (new File(settings.getProperty("sslkey", "")).exists()) {
                settings.put("sslcert", certificate);
            } else if (allowsPlainText(settings.getProperty("sslmode", "prefer"))) {
                // libpq would even go on without TLS.
                settings.remove("sslcert");
                settings.remove("sslkey");
            }
        } else if (settings.remove("sslcert") != null
                && !TlsClientKeyLoader.isKeyStore(settings.getProperty("sslkey", ""))) {
            // libpq goes on without a certificate.
            settings.remove("sslkey");
        }
        if ("require".equalsIgnoreCase(settings.getProperty("sslmode"))
                && new File(settings.getProperty("sslrootcert", "")).isFile()) {
            settings.put("sslmode", "verify-ca");
        }
    }

    private static void useDefault(Properties settings, String name, String file) {
        if (new File(file).isFile()) {
            settings.putIfAbsent(name, file);
        }
    }
}

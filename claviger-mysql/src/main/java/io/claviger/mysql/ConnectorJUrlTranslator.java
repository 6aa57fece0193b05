package io.claviger.mysql;

import io.claviger.internal.text.UrlOptions;
import io.claviger.mysql.MySqlUrl.Jdbc;
import io.claviger.mysql.MySqlUrl.Server;
import io.claviger.mysql.MySqlUrl.SslMode;
import io.claviger.mysql.MySqlUrl.Translated;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates a URL of MySQL's Connector/J for MariaDB's driver. That driver ignores unknown options, and has no TLS by
 * default, so changing only the scheme could weaken the connection. Each option about TLS is translated or refused. The
 * others, such as time zones and caches, do not affect Claviger's statements, and are left out.
 */
final class ConnectorJUrlTranslator {
    private static final Pattern LOCATION =
            Pattern.compile("(?s)jdbc:mysql://(?:([^:@]*)(?::(.*))?@)?([^/,(]*)(?:/(.*))?");

    private static final Set<String> MODE_OPTIONS =
            Set.of("sslmode", "usessl", "requiressl", "verifyservercertificate");

    private static final String TRUST_STORE = "trustcertificatekeystoreurl";

    /** The options that only have another name, in lower case. */
    private static final Map<String, String> RENAMED = Map.ofEntries(
            Map.entry(TRUST_STORE, "trustStore"),
            Map.entry("trustcertificatekeystorepassword", "trustStorePassword"),
            Map.entry("trustcertificatekeystoretype", "trustStoreType"),
            Map.entry("clientcertificatekeystoreurl", "keyStore"),
            Map.entry("clientcertificatekeystorepassword", "keyStorePassword"),
            Map.entry("clientcertificatekeystoretype", "keyStoreType"),
            Map.entry("fallbacktosystemtruststore", "fallbackToSystemTrustStore"),
            Map.entry("fallbacktosystemkeystore", "fallbackToSystemKeyStore"),
            Map.entry("tlsversions", "enabledSslProtocolSuites"),
            Map.entry("enabledtlsprotocols", "enabledSslProtocolSuites"),
            Map.entry("tlsciphersuites", "enabledSslCipherSuites"),
            Map.entry("enabledsslciphersuites", "enabledSslCipherSuites"),
            Map.entry("serverrsapublickeyfile", "serverRsaPublicKeyFile"),
            Map.entry("allowpublickeyretrieval", "allowPublicKeyRetrieval"));

    /** A socket factory or a proxy can be what encrypts the connection. */
    private static final Pattern ROUTE_OPTION = Pattern.compile("socketfactory|socksproxy.*");

    private ConnectorJUrlTranslator() {}

    /** @throws IllegalArgumentException if MariaDB's driver cannot do what the URL asks for */
    static MySqlUrl translate(Jdbc jdbc, UrlOptions own, Map<String, String> environment) {
        if ((jdbc.location() + jdbc.driverOptions()).contains("${")) {
            throw refused("it contains a placeholder of Spring. Replace each ${…} by its value");
        }
        Matcher location = LOCATION.matcher(jdbc.location());
        if (!location.matches()) {
            throw refused("without MySQL's Connector/J, it can name only one host. Write jdbc:mysql://HOST/DATABASE,"
                    + " or jdbc:mariadb:sequential://HOST,HOST/DATABASE with the options of MariaDB's driver");
        }
        String database = Objects.requireNonNullElse(location.group(4), "");
        if (database.isEmpty() || database.contains("=")) {
            throw refused("write the database behind the host, ? before the first option, and & before each other one");
        }
        Map<String, String> options = options(jdbc);
        Map<String, String> login = new HashMap<>();
        Optional.ofNullable(location.group(1))
                .map(MySqlUrl::decode)
                .or(() -> Optional.ofNullable(options.get("user")))
                .ifPresent(user -> login.put("user", user));
        Optional.ofNullable(location.group(2))
                .map(MySqlUrl::decode)
                .or(() -> Optional.ofNullable(options.getOrDefault("password", environment.get("MYSQL_PWD"))))
                .ifPresent(password -> login.put("password", password));
        Map<String, String> properties = new HashMap<>();
        RENAMED.forEach((name, renamed) ->
                Optional.ofNullable(options.get(name)).ifPresent(value -> properties.put(renamed, value)));
        SslMode mode = sslMode(options);
        refuseWeaker(mode, options);
        String host = location.group(3).isEmpty() ? "localhost" : location.group(3);
        Server server = new Server(MySqlUrl.address(host), MySqlUrl.decode(database), mode, Optional.empty());
        return new MySqlUrl(new Translated(jdbc, server, Map.copyOf(properties)), Map.copyOf(login), own);
    }

    /** Returns the options that matter, by their names in lower case. */
    private static Map<String, String> options(Jdbc jdbc) {
        Map<String, String> options = new HashMap<>();
        for (String option : jdbc.driverOptions()) {
            // A URL from an XML file has &amp; between its options.
            String[] pair = option.replaceFirst("^amp;", "").split("=", 2);
            String name = pair[0].strip().toLowerCase(Locale.ROOT);
            String value = pair.length == 2 ? pair[1].strip() : "";
            if (IgnoredTlsOptions.hidesOne(name, value)) {
                throw refused("an option for TLS is part of another option's value. Write & between options");
            }
            if (MODE_OPTIONS.contains(name)
                    || RENAMED.containsKey(name)
                    || name.equals("user")
                    || name.equals("password")) {
                options.put(name, MySqlUrl.decode(value));
            } else if (IgnoredTlsOptions.isAboutTls(name)
                    || ROUTE_OPTION.matcher(name).matches()) {
                throw refused("its option " + IgnoredTlsOptions.shown(pair[0]) + " cannot be translated for MariaDB's"
                        + " driver. Remove it, or begin with jdbc:mariadb: and use that driver's options");
            }
        }
        return options;
    }

    /** Follows Connector/J, except that a URL which asks for TLS never falls back to a plain connection, and that a trust store is used. */
    private static SslMode sslMode(Map<String, String> options) {
        String named = options.get("sslmode");
        if (named != null) {
            return SslMode.of(named, "sslMode");
        }
        Optional<Boolean> usesTls = flag(options, "useSSL");
        if (!usesTls.orElse(true)) {
            return SslMode.DISABLED;
        } else if (flag(options, "verifyServerCertificate").orElse(options.containsKey(TRUST_STORE))) {
            return SslMode.VERIFY_CA;
        }
        boolean asksForTls = flag(options, "requireSSL")
                .orElse(usesTls.isPresent() || options.containsKey("clientcertificatekeystoreurl"));
        return asksForTls ? SslMode.REQUIRED : SslMode.PREFERRED;
    }

    /** Connector/J lets one option overrule another in silence. */
    private static void refuseWeaker(SslMode mode, Map<String, String> options) {
        boolean verifies = mode.compareTo(SslMode.VERIFY_CA) >= 0;
        String overruled = "";
        if (!verifies && flag(options, "verifyServerCertificate").orElse(false)) {
            overruled = "verifyServerCertificate";
        } else if (!verifies && options.containsKey(TRUST_STORE)) {
            overruled = "trustCertificateKeyStoreUrl";
        } else if (mode.compareTo(SslMode.REQUIRED) < 0
                && flag(options, "requireSSL").orElse(false)) {
            overruled = "requireSSL";
        } else if (mode == SslMode.DISABLED && flag(options, "useSSL").orElse(false)) {
            overruled = "useSSL";
        }
        if (!overruled.isEmpty()) {
            throw refused(overruled + " has no effect, because other options select sslMode=" + mode
                    + ". Remove it, or set sslMode=VERIFY_IDENTITY");
        }
    }

    private static Optional<Boolean> flag(Map<String, String> options, String name) {
        return Optional.ofNullable(options.get(name.toLowerCase(Locale.ROOT)))
                .map(value -> switch (value.toLowerCase(Locale.ROOT)) {
                    case "true", "yes" -> true;
                    case "false", "no" -> false;
                    default -> throw refused(name + " is true or false");
                });
    }

    private static IllegalArgumentException refused(String problem) {
        return new IllegalArgumentException("invalid jdbc:mysql: URL: " + problem);
    }
}

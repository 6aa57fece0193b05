package io.claviger.mysql;

import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.mysql.MySqlUrl.SslMode;
import io.claviger.tls.PasswordFileReader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Connects to the database of a URL, with the JDBC driver that the application has. Thread-safe. */
final class UrlConnectionSource implements ConnectionSource {
    private static final String MARIADB_DRIVER = "org.mariadb.jdbc.Driver";
    private static final String MYSQL_DRIVER = "com.mysql.cj.jdbc.Driver";

    /**
     * How long the client remembers that the server has no TLS: 1 h. Each attempt with TLS counts against {@code max_connect_errors} there,
     * so a client with a wrong password would soon get its whole host blocked.
     */
    private static final long WITHOUT_TLS_NANOS = 3_600_000_000_000L;

    private static final int TLS_REQUIRED = 3159;

    private final MySqlUrl url;
    private final Optional<Path> passwordFile;

    /** That of the thread which has read the URL. The command line keeps its driver in a loader of its own. */
    private final @Nullable ClassLoader applicationLoader;

    private volatile @Nullable Driver driver;
    private volatile @Nullable Long withoutTlsSinceNanos;

    UrlConnectionSource(MySqlUrl url) {
        this(url, Optional.empty(), Thread.currentThread().getContextClassLoader());
    }

    private UrlConnectionSource(MySqlUrl url, Optional<Path> passwordFile, @Nullable ClassLoader applicationLoader) {
        this.url = url;
        this.passwordFile = passwordFile;
        this.applicationLoader = applicationLoader;
    }

    /** Adapts a JDBC URL to MariaDB's driver if the application has no other, and refuses the demands for TLS that it ignores. */
    static MySqlUrl forInstalledDriver(MySqlUrl url, Map<String, String> environment) {
        if (!(url.target() instanceof MySqlUrl.Jdbc jdbc)) {
            return url;
        }
        if (jdbc.location().startsWith("jdbc:mysql:")) {
            UrlConnectionSource drivers = new UrlConnectionSource(url);
            if (drivers.load(MYSQL_DRIVER).isPresent()
                    || drivers.load(MARIADB_DRIVER).isEmpty()) {
                return url;
            }
            // With this option, the URL was written for MariaDB's driver.
            if (jdbc.driverOptions().stream().noneMatch(option -> option.startsWith("permitMysqlScheme"))) {
                return ConnectorJUrlTranslator.translate(jdbc, url.options(), environment);
            }
        }
        IgnoredTlsOptions.refuse(jdbc);
        return url.withMariaDbScheme();
    }

    /** Spring has the user in a property of its own, so a URL that was copied from there lacks it. */
    boolean lacksUser() {
        return !url.login().containsKey("user")
                && !(url.target() instanceof MySqlUrl.Jdbc jdbc
                        && (jdbc.location() + jdbc.driverOptions()).matches("(?is).*(user=|@).*"));
    }

    /** Returns a source with another {@code user} or {@code password}. */
    UrlConnectionSource with(String property, String value) {
        if (value.isEmpty()) {
            throw new IllegalArgumentException("the " + property + " is empty");
        }
        return new UrlConnectionSource(
                url.with(property, value),
                property.equals("password") ? Optional.empty() : passwordFile,
                applicationLoader);
    }

    UrlConnectionSource withPasswordFile(Path file) {
        return new UrlConnectionSource(
                url.with("password", PasswordFileReader.read(file)), Optional.of(file), applicationLoader);
    }

    /**
     * Loads the driver.
     *
     * @throws IllegalStateException if the application has none that fits the URL
     */
    void requireDriver() {
        if (driver != null) {
            return;
        }
        if (url.target() instanceof MySqlUrl.Jdbc jdbc) {
            driver = jdbc.location().startsWith("jdbc:mysql:")
                    ? load(MYSQL_DRIVER)
                            .orElseThrow(
                                    () -> missing("com.mysql:mysql-connector-j", ", or begin the URL with mysql://"))
                    : load(MARIADB_DRIVER).orElseThrow(() -> missing("org.mariadb.jdbc:mariadb-java-client", ""));
        } else if (url.target() instanceof MySqlUrl.Server server && server.ca().isPresent()) {
            // Connector/J reads a CA only from a key store.
            driver = load(MARIADB_DRIVER)
                    .orElseThrow(() -> missing(
                            "org.mariadb.jdbc:mariadb-java-client",
                            ", or replace ssl-ca by trustCertificateKeyStoreUrl in a jdbc:mysql: URL"));
        } else {
            driver = load(MARIADB_DRIVER)
                    .or(() -> load(MYSQL_DRIVER))
                    .orElseThrow(
                            () -> missing("org.mariadb.jdbc:mariadb-java-client or com.mysql:mysql-connector-j", ""));
        }
    }

    private Optional<Driver> load(String name) {
        for (ClassLoader loader : new ClassLoader[] {applicationLoader, UrlConnectionSource.class.getClassLoader()}) {
            try {
                return Optional.of(Class.forName(name, true, loader)
                        .asSubclass(Driver.class)
                        .getConstructor()
                        .newInstance());
            } catch (ClassNotFoundException elsewhere) {
                // The next loader may have it.
            } catch (ReflectiveOperationException broken) {
                throw new IllegalStateException("cannot create " + name, broken);
            }
        }
        return Optional.empty();
    }

    private IllegalStateException missing(String artifact, String alternative) {
        return new IllegalStateException(
                url + " needs a JDBC driver that is missing. Add " + artifact + " to the class path" + alternative);
    }

    @Override
    public Connection open(Duration timeout) throws SQLException {
        Properties settings = new Properties();
        settings.putAll(url.login());
        try {
            passwordFile.ifPresent(file -> settings.put("password", PasswordFileReader.read(file)));
        } catch (IllegalArgumentException beingReplaced) {
            // The first password may still be valid.
        }
        settings.put("connectTimeout", Long.toString(Math.max(1, timeout.toMillis())));
        settings.put("socketTimeout", Long.toString(Math.max(1, 2 * timeout.toMillis())));
        return switch (url.target()) {
            case MySqlUrl.Server server -> open(server, settings);
            case MySqlUrl.Jdbc jdbc -> open(jdbc, settings);
            case MySqlUrl.Translated translated -> {
                settings.putAll(translated.properties());
                yield open(translated.server(), settings);
            }
        };
    }

    /** The drivers disagree on whether the URL or a property wins, so each option goes into only one of them. */
    private Connection open(MySqlUrl.Jdbc jdbc, Properties settings) throws SQLException {
        List<String> options = jdbc.driverOptions().stream()
                .filter(option -> !url.login().containsKey(option.split("=", 2)[0]))
                .toList();
        options.forEach(option -> settings.remove(option.split("=", 2)[0]));
        String query = options.isEmpty() ? "" : options.stream().collect(Collectors.joining("&", "?", ""));
        return connect(jdbc.location() + query, settings);
    }

    private Connection open(MySqlUrl.Server server, Properties settings) throws SQLException {
        // MySQL's default login needs the server's key if there is no TLS.
        settings.putIfAbsent("allowPublicKeyRetrieval", "true");
        // A forged server could otherwise ask for the files of this host.
        Stream.of("allowLocalInfile", "allowLoadLocalInfile").forEach(name -> settings.put(name, "false"));
        Connection connection;
        if (Objects.requireNonNull(driver).getClass().getName().equals(MYSQL_DRIVER)) {
            settings.put("sslMode", server.sslMode().name());
            connection = connect("jdbc:mysql://" + server.address() + "/", settings);
        } else {
            connection = openWithMariaDbDriver(server, settings);
        }
        try {
            // The drivers escape the name differently in a URL.
            connection.setCatalog(server.database());
            return connection;
        } catch (SQLException refused) {
            connection.close();
            throw refused;
        }
    }

    private Connection openWithMariaDbDriver(MySqlUrl.Server server, Properties settings) throws SQLException {
        String jdbcUrl = "jdbc:mariadb://" + server.address() + "/";
        server.ca()
                .ifPresent(file ->
                        settings.put("serverSslCert", file.toAbsolutePath().toString()));
        settings.put(
                "sslMode",
                switch (server.sslMode()) {
                    case DISABLED -> "disable";
                    case PREFERRED, REQUIRED -> "trust";
                    case VERIFY_CA -> "verify-ca";
                    case VERIFY_IDENTITY -> "verify-full";
                });
        // This driver has no mode that prefers TLS.
        Long since = withoutTlsSinceNanos;
        if (since == null || System.nanoTime() - since > WITHOUT_TLS_NANOS) {
            try {
                return connect(jdbcUrl, settings);
            } catch (SQLException failed) {
                if (server.sslMode() != SslMode.PREFERRED || !MySqlErrorClassifier.isServerWithoutTls(failed)) {
                    throw failed;
                }
                withoutTlsSinceNanos = System.nanoTime();
            }
        }
        settings.put("sslMode", "disable");
        try {
            return connect(jdbcUrl, settings);
        } catch (SQLException failed) {
            if (failed.getErrorCode() <= 0 || failed.getErrorCode() == TLS_REQUIRED) {
                withoutTlsSinceNanos = null; // The server may come back with a certificate.
            }
            throw failed;
        }
    }

    private Connection connect(String jdbcUrl, Properties settings) throws SQLException {
        Connection connection = Objects.requireNonNull(driver).connect(jdbcUrl, settings);
        if (connection == null) {
            throw new SQLException("the driver does not accept the URL");
        }
        return connection;
    }

    @Override
    public String toString() {
        return url.toString();
    }
}

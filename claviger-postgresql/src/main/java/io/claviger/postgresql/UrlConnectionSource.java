package io.claviger.postgresql;

import io.claviger.ServerAddress;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.tls.PasswordFileReader;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.postgresql.jdbcurlresolver.PgPassParser;

/**
 * Connects to the primary among the hosts of a URL. The driver gets one host at a time: it would wait for a silent one, try one address of each
 * name, and report only the last failure. Thread-safe.
 */
final class UrlConnectionSource implements ConnectionSource {
    private static final Duration MAX_HEAD_START = Duration.ofSeconds(2);

    /** Queries whether the connection is read-only, and whether the server is a physical or a logical replica. */
    private static final String IS_REPLICA = """
            SELECT current_setting('transaction_read_only')::boolean, pg_is_in_recovery() OR EXISTS (
                SELECT FROM pg_subscription s JOIN pg_subscription_rel ON srsubid = s.oid
                JOIN pg_class c ON c.oid = srrelid JOIN pg_namespace n ON n.oid = relnamespace
                WHERE subenabled AND relname = 'claim' AND nspname = ?)""";

    /** A host, and its {@code hostaddr} or an empty text. */
    private record Host(ServerAddress name, String address) {
        @Override
        public String toString() {
            return name.toString();
        }
    }

    private final PostgresUrl url;
    private final Optional<Path> passwordFile;
    private final List<Host> hosts = new ArrayList<>();
    private volatile @Nullable String password;

    /** The last primary, which is tried first. */
    private volatile Host preferred;

    /** @throws IllegalArgumentException if the file cannot be read, or has no password */
    UrlConnectionSource(PostgresUrl url, Optional<Path> passwordFile) {
        this.url = url;
        this.passwordFile = passwordFile;
        this.password = passwordFile.isPresent()
                ? PasswordFileReader.read(passwordFile.get())
                : url.properties().get("password");
        String[] addresses = url.properties().getOrDefault("hostaddr", "").split(",", -1);
        url.hosts().forEach(name -> hosts.add(new Host(name, addresses[Math.min(hosts.size(), addresses.length - 1)])));
        this.preferred = hosts.get(0);
    }

    PostgresUrl url() {
        return url;
    }

    UrlConnectionSource withUser(String name) {
        return new UrlConnectionSource(url.with("user", name), passwordFile);
    }

    @Override
    public Connection open(Duration timeout) throws SQLException {
        return open(PostgresSchema.DEFAULT_NAME, timeout);
    }

    @Override
    public Connection open(String schema, Duration timeout) throws SQLException {
        try {
            passwordFile.ifPresent(file -> password = PasswordFileReader.read(file));
        } catch (IllegalArgumentException beingReplaced) {
            // The previous password may still be valid.
        }
        Duration share = timeout.dividedBy(hosts.size() + 1);
        Duration headStart = share.compareTo(MAX_HEAD_START) < 0 ? share : MAX_HEAD_START;
        // Ends before the client gives the attempt up, so that its message has the failure of each host.
        Duration raceTimeout = timeout.multipliedBy(2);
        List<Host> order =
                Stream.concat(Stream.of(preferred), hosts.stream()).distinct().toList();
        return HostConnectionRace.open(order, headStart, raceTimeout, host -> {
            List<String> addresses = addresses(host);
            Connection opened = HostConnectionRace.open(addresses, headStart, raceTimeout, address -> {
                boolean usual = host.address().isEmpty() && addresses.size() == 1;
                Connection connection = connect(host.name(), usual ? "" : address, timeout);
                return hosts.size() > 1 || addresses.size() > 1 ? writable(connection, schema) : connection;
            });
            preferred = host;
            return opened;
        });
    }

    private List<String> addresses(Host host) {
        if (host.address().isEmpty() && !url.properties().containsKey("socketFactory") && driverSeesPlugIns()) {
            try {
                return Arrays.stream(InetAddress.getAllByName(host.name().host()))
                        .map(InetAddress::getHostAddress)
                        .distinct()
                        .toList();
            } catch (UnknownHostException unknown) {
                // The driver reports it, unless a SOCKS proxy knows the name.
            }
        }
        return List.of(host.address());
    }

    /** An application server may load the driver apart from the application. */
    private static boolean driverSeesPlugIns() {
        return Driver.class.getClassLoader() == HostAddressFactory.class.getClassLoader();
    }

    private Connection connect(ServerAddress host, String address, Duration timeout) throws SQLException {
        Properties settings = new Properties();
        settings.put("ApplicationName", "claviger");
        settings.put("connectTimeout", Long.toString(Math.max(1, timeout.toSeconds() / 2)));
        settings.put("socketTimeout", Long.toString(Math.max(1, 3 * timeout.toSeconds())));
        settings.putAll(url.properties());
        // The driver would skip a promoted standby for 10 s.
        settings.put("targetServerType", "any");
        Optional.ofNullable(password).ifPresent(secret -> settings.put("password", secret));
        Stream.concat(Stream.of(host), url.hosts().stream())
                .distinct()
                .forEach(each -> settings.computeIfAbsent(
                        "password",
                        absent -> PgPassParser.getPassword(
                                each.host(), Integer.toString(each.port()), url.database(), url.user())));
        if (!address.isEmpty()) {
            settings.put("hostaddr", address);
            settings.putIfAbsent("socketFactory", HostAddressFactory.class.getName());
        }
        url.tls().apply(settings);
        if (LibpqSslFactory.class.getName().equals(settings.get("sslfactory")) && !driverSeesPlugIns()) {
            throw new PostgresErrorClassifier.ClassifiedSqlException(
                    ConnectFailure.OTHER,
                    "the TLS options of this URL need the JDBC driver and claviger-postgresql in the same class loader."
                            + " Put them together, or pass a DataSource to PostgresConfig.of");
        }
        String jdbcUrl = "jdbc:postgresql://" + host + "/" + URLEncoder.encode(url.database(), StandardCharsets.UTF_8);
        Connection connection = new Driver().connect(jdbcUrl, settings);
        if (connection == null) {
            throw new SQLException("the driver does not accept the URL");
        }
        return connection;
    }

    private static Connection writable(Connection connection, String schema) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(IS_REPLICA)) {
            statement.setString(1, schema);
            ResultSet row = statement.executeQuery();
            if (row.next() && (row.getBoolean(1) || row.getBoolean(2))) {
                throw new PostgresErrorClassifier.ClassifiedSqlException(
                        ConnectFailure.STANDBY,
                        row.getBoolean(2) ? PostgresErrorClassifier.STANDBY : PostgresErrorClassifier.READ_ONLY);
            }
            return connection;
        } catch (SQLException failed) {
            connection.close();
            throw failed;
        }
    }

    @Override
    public String toString() {
        return url.toString();
    }
}

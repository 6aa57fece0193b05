package io.claviger.postgresql;

import io.claviger.ServerAddress;
import io.claviger.internal.StrayCharacters;
import io.claviger.spi.AddressOptions;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import org.postgresql.jdbcurlresolver.PgPassParser;

/**
 * The URL of a database, in the form of libpq or of JDBC. Any part of a malformed URL may be a part of the password, so no message quotes
 * one. The driver logs URLs, so it gets only the hosts and the database in that form.
 *
 * @param properties the settings for the driver, with the user and the password
 * @param options Claviger's own options
 */
record PostgresUrl(List<ServerAddress> hosts, String database, Map<String, String> properties, AddressOptions options)
        implements ConnectionSource {
    private static final int DEFAULT_PORT = 5432;
    private static final String FORM = "postgresql://USER@HOST:PORT/DATABASE?OPTION=VALUE";
    private static final Pattern START = Pattern.compile("(jdbc:postgresql|postgresql|postgres)://");

    /** A question mark without an option behind it belongs to a password. */
    private static final Pattern QUERY = Pattern.compile("\\?(?=[\\w-]+=|[^@]*$)");

    private static final Pattern PASSWORD_OPTION = Pattern.compile("(?i)password=");

    private static final List<String> OPTIONS =
            List.of("session-ttl", "connect-timeout", "label", "lazy", "schema", "listen", "password-file");

    /** The driver's names for options of libpq. */
    private static final Map<String, String> DRIVER_NAMES = Map.of(
            "application_name", "ApplicationName",
            "connect_timeout", "connectTimeout",
            "channel_binding", "channelBinding",
            "gssencmode", "gssEncMode",
            "sslnegotiation", "sslNegotiation");

    /** Options of libpq without an effect here. The client always needs the primary, and has heartbeats. */
    private static final Pattern IGNORED =
            Pattern.compile("target_session_attrs|client_encoding|fallback_application_name|keepalives\\w*");

    private static final Set<String> PARTS = Set.of("host", "port", "dbname");

    /** The variables that complete a URL of libpq, so that it means the same as for psql. */
    private static final Map<String, String> VARIABLES = Map.of(
            "PGHOST", "host",
            "PGPORT", "port",
            "PGDATABASE", "dbname",
            "PGUSER", "user",
            "PGSSLMODE", "sslmode",
            "PGSSLROOTCERT", "sslrootcert");

    static PostgresUrl parse(String text, Map<String, String> environment) {
        String url = StrayCharacters.remove(text);
        Matcher start = START.matcher(url);
        if (!start.lookingAt()) {
            throw invalid(
                    url.startsWith("jdbc:") && !url.startsWith("jdbc:postgresql:")
                            ? "the database is not PostgreSQL"
                            : "it does not begin with postgresql:// or jdbc:postgresql://");
        }
        boolean jdbc = url.startsWith("jdbc:");
        // Only JDBC reads a plus sign as a blank.
        String rest =
                jdbc ? url.substring(start.end()) : url.substring(start.end()).replace("+", "%2B");
        String[] placeAndQuery = QUERY.split(rest, 2);
        Map<String, String> values = new HashMap<>();
        readPlace(placeAndQuery[0], values);
        AddressOptions options = readQuery(placeAndQuery.length == 1 ? "" : placeAndQuery[1], values);
        if (!jdbc) {
            VARIABLES.forEach((variable, name) -> complete(values, name, environment.getOrDefault(variable, "")));
        }
        complete(values, "password", environment.getOrDefault("PGPASSWORD", ""));
        complete(values, "user", System.getProperty("user.name", ""));
        List<ServerAddress> hosts = hosts(values.getOrDefault("host", ""), values.getOrDefault("port", ""));
        String database = values.getOrDefault("dbname", values.getOrDefault("user", ""));
        values.keySet().removeAll(PARTS);
        if (values.remove("sslrootcert", "system")) {
            complete(values, "sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
            complete(values, "sslmode", "verify-full");
        }
        return new PostgresUrl(hosts, database, Map.copyOf(values), options);
    }

    private static void complete(Map<String, String> values, String name, String value) {
        if (!value.isEmpty()) {
            values.putIfAbsent(name, value);
        }
    }

    private static void readPlace(String place, Map<String, String> values) {
        refusePasswordOption(place);
        int at = place.lastIndexOf('@');
        String[] userAndPassword = place.substring(0, Math.max(0, at)).split(":", 2);
        complete(values, "user", decode(userAndPassword[0]));
        complete(values, "password", userAndPassword.length == 1 ? "" : decode(userAndPassword[1]));
        String[] hostsAndDatabase = place.substring(at + 1).split("/", 2);
        complete(values, "host", decode(hostsAndDatabase[0]));
        complete(values, "dbname", hostsAndDatabase.length == 1 ? "" : decode(hostsAndDatabase[1]));
    }

    private static AddressOptions readQuery(String query, Map<String, String> values) {
        StringJoiner own = new StringJoiner("&");
        boolean maySpill = query.contains("@");
        for (String pair : query.split("&", -1)) {
            String[] nameAndValue = pair.split("=", 2);
            String name = DRIVER_NAMES.getOrDefault(nameAndValue[0], nameAndValue[0]);
            if (nameAndValue.length == 2 && !name.endsWith("password")) {
                refusePasswordOption(nameAndValue[1]);
            }
            if (OPTIONS.contains(name)) {
                own.add(pair);
            } else if (nameAndValue.length == 2 && (PARTS.contains(name) || PGProperty.forName(name) != null)) {
                values.remove(name);
                complete(values, name, decode(nameAndValue[1]));
            } else if (name.equals("ssl")) {
                values.put(name, "true");
            } else if (!pair.isEmpty() && !IGNORED.matcher(name).matches()) {
                throw invalid((maySpill ? "an option" : "the option " + StrayCharacters.quoted(name))
                        + " is unknown or has no value. There are " + String.join(", ", OPTIONS)
                        + ", and those of the JDBC driver. In a password, write & as %26 and ? as %3F");
            }
            maySpill |= name.endsWith("password");
        }
        return own.length() == 0 ? AddressOptions.none() : AddressOptions.parse(own.toString(), "a database", OPTIONS);
    }

    /** Behind a wrong separator, the password would become a part of a name that messages show, such as that of the database. */
    private static void refusePasswordOption(String part) {
        if (PASSWORD_OPTION.matcher(part).find()) {
            throw invalid(
                    "password= is in the wrong place. Write ? before the first option, and & before each other one");
        }
    }

    private static List<ServerAddress> hosts(String hosts, String ports) {
        if (hosts.isEmpty() || hosts.startsWith("/")) {
            throw invalid("it names no host. The JDBC driver cannot use a Unix domain socket, so name localhost");
        }
        List<ServerAddress> all = new ArrayList<>();
        String[] port = ports.split(",", -1);
        try {
            for (String host : hosts.split(",", -1)) {
                String number = port[Math.min(all.size(), port.length - 1)];
                all.add(ServerAddress.parse(host, number.isEmpty() ? DEFAULT_PORT : Integer.parseInt(number)));
            }
        } catch (IllegalArgumentException quotesTheUrl) {
            throw invalid("a host or port is malformed. Write an IPv6 address in brackets");
        }
        return List.copyOf(all);
    }

    private static String decode(String text) {
        String decoded;
        try {
            decoded = URLDecoder.decode(text, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException quotesTheUrl) {
            throw invalid("a % is not followed by two hexadecimal digits. Write % as %25");
        }
        if (decoded.indexOf('\0') >= 0) {
            throw invalid("it contains the character U+0000");
        }
        return decoded;
    }

    private static IllegalArgumentException invalid(String problem) {
        return new IllegalArgumentException("invalid database URL: " + problem + ". Expected " + FORM);
    }

    PostgresUrl withPassword(String password) {
        Map<String, String> changed = new HashMap<>(properties);
        changed.put("password", password);
        return new PostgresUrl(hosts, database, Map.copyOf(changed), options);
    }

    @Override
    public Connection open(Duration timeout) throws SQLException {
        Properties settings = new Properties();
        settings.put("ApplicationName", "claviger");
        // A host that is down must leave time for the others.
        settings.put("connectTimeout", Long.toString(Math.max(1, timeout.toSeconds() / (hosts.size() + 1))));
        settings.put("socketTimeout", Long.toString(Math.max(1, 3 * timeout.toSeconds())));
        settings.putAll(properties);
        if (hosts.size() > 1) {
            settings.put("targetServerType", "primary");
            // The driver would skip a promoted standby for 10 s. It also looks up no password for several hosts.
            settings.putIfAbsent("hostRecheckSeconds", "0");
            for (ServerAddress host : hosts) {
                settings.computeIfAbsent(
                        "password",
                        absent ->
                                PgPassParser.getPassword(host.host(), Integer.toString(host.port()), database, user()));
            }
        }
        String url = "jdbc:postgresql://" + hostList() + "/" + URLEncoder.encode(database, StandardCharsets.UTF_8);
        Connection connection = new Driver().connect(url, settings);
        if (connection == null) {
            throw new SQLException("the driver does not accept the URL");
        }
        return connection;
    }

    private String user() {
        return properties.getOrDefault("user", "");
    }

    private String hostList() {
        return hosts.stream().map(ServerAddress::toString).collect(Collectors.joining(","));
    }

    @Override
    public String toString() {
        return "postgresql://" + user() + "@" + hostList() + "/" + database;
    }
}

package io.claviger.postgresql;

import io.claviger.ServerAddress;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.UrlOptions;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.PGProperty;

/**
 * The URL of a database, in the form of libpq or of JDBC. Any part of a malformed URL may be a part of the password, so no message quotes
 * one. The driver logs URLs, so it gets only the hosts and the database in that form.
 *
 * @param dbname empty = the name of the user
 * @param properties the settings for the driver, with the user and the password
 * @param options Claviger's own options
 */
record PostgresUrl(
        List<ServerAddress> hosts,
        String dbname,
        Map<String, String> properties,
        UrlOptions options,
        LibpqTlsSettings tls) {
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
            "application_name",
            "ApplicationName",
            "connect_timeout",
            "connectTimeout",
            "channel_binding",
            "channelBinding",
            "gssencmode",
            "gssEncMode",
            "sslnegotiation",
            "sslNegotiation",
            "PGHOST",
            "host",
            "PGPORT",
            "port",
            "PGDBNAME",
            "dbname");

    /** Options of libpq without an effect here. The client always needs the primary, and has heartbeats. */
    private static final Pattern IGNORED = Pattern.compile(
            "target_session_attrs|client_encoding|fallback_application_name|tcp_user_timeout|keepalives\\w*");

    private static final Set<String> PARTS = Set.of("host", "port", "dbname");

    /** The driver's options that name a plug-in, which may have options of its own. */
    private static final Pattern PLUG_IN = Pattern.compile(
            "(^|&)(socketFactory|sslfactory|sslhostnameverifier|sslpasswordcallback|authenticationPluginClassName)=");

    private static final Pattern PORT = Pattern.compile(":(\\d+)(?=,|$)");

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
        String[] locationAndQuery = QUERY.split(rest, 2);
        Map<String, String> values = new HashMap<>();
        readLocation(locationAndQuery[0], values);
        String ports = PORT.matcher(values.getOrDefault("host", ""))
                .results()
                .map(port -> port.group(1))
                .collect(Collectors.joining(","));
        String written = values.getOrDefault("host", "");
        UrlOptions options = readQuery(locationAndQuery.length == 1 ? "" : locationAndQuery[1], jdbc, values);
        if (!jdbc) {
            boolean otherHost = !written.equals(values.get("host"));
            boolean contradicts = values.containsKey("port")
                    ? !otherHost && !ports.equals(values.get("port"))
                    : otherHost && !ports.equals("5432");
            if (!ports.isEmpty() && contradicts) {
                // libpq and older clients would choose different ports.
                throw invalid("host= or port= contradicts the port behind the host. Name each only once");
            }
            complete(values, "service", environment.getOrDefault("PGSERVICE", ""));
        }
        if (!jdbc
                && written.contains(",")
                && written.equals(values.get("host"))
                && !values.containsKey("port")
                && PORT.matcher(written).results().count() < written.split(",", -1).length
                && !environment.getOrDefault("PGPORT", "").matches("(5432)?")) {
            throw invalid(
                    "psql ignores PGPORT in a list of hosts, but older clients use it. Write a port behind each host");
        }
        LibpqDefaults.ofService(values, !ports.isEmpty(), environment)
                .forEach((name, value) -> complete(values, name, value));
        if (!jdbc) {
            LibpqDefaults.ofVariables(values, environment).forEach((name, value) -> complete(values, name, value));
        } else if (values.containsKey("socketFactory")) {
            // The plug-in chooses the server.
            complete(values, "host", "localhost");
        }
        complete(values, "host", values.getOrDefault("hostaddr", ""));
        complete(values, "password", environment.getOrDefault("PGPASSWORD", ""));
        complete(values, "user", System.getProperty("user.name", ""));
        List<ServerAddress> hosts = hosts(values.getOrDefault("host", ""), values.getOrDefault("port", ""));
        String dbname = values.getOrDefault("dbname", "");
        if (values.containsKey("hostaddr") && values.get("hostaddr").split(",", -1).length != hosts.size()) {
            throw invalid("hostaddr or PGHOSTADDR needs one address for each host");
        }
        values.keySet().removeAll(PARTS);
        values.remove("service");
        LibpqTlsSettings.check(values);
        LibpqTlsSettings tls =
                new LibpqTlsSettings(jdbc ? Optional.empty() : Optional.of(LibpqDefaults.home(environment)));
        return new PostgresUrl(hosts, dbname, Map.copyOf(values), options, tls);
    }

    private static void complete(Map<String, String> values, String name, String value) {
        if (!value.isEmpty()) {
            values.putIfAbsent(DRIVER_NAMES.getOrDefault(name, name), value);
        }
    }

    private static void readLocation(String location, Map<String, String> values) {
        refusePasswordOption(location);
        int at = location.lastIndexOf('@');
        String[] userAndPassword = location.substring(0, Math.max(0, at)).split(":", 2);
        complete(values, "user", decode(userAndPassword[0]));
        complete(values, "password", userAndPassword.length == 1 ? "" : decode(userAndPassword[1]));
        String[] hostsAndDatabase = location.substring(at + 1).split("/", 2);
        complete(values, "host", decode(hostsAndDatabase[0]));
        complete(values, "dbname", hostsAndDatabase.length == 1 ? "" : decode(hostsAndDatabase[1]));
    }

    private static UrlOptions readQuery(String query, boolean jdbc, Map<String, String> values) {
        boolean hasPlugIn = jdbc && PLUG_IN.matcher(query).find();
        StringJoiner own = new StringJoiner("&");
        boolean mayBePassword = query.contains("@");
        for (String pair : query.split("&", -1)) {
            String[] nameAndValue = pair.split("=", 2);
            String name = DRIVER_NAMES.getOrDefault(nameAndValue[0], nameAndValue[0]);
            if (nameAndValue.length == 2 && !name.endsWith("password")) {
                refusePasswordOption(nameAndValue[1]);
            }
            if (OPTIONS.contains(name)) {
                own.add(pair);
            } else if (nameAndValue.length == 2
                    && (hasPlugIn
                            || PARTS.contains(name)
                            || LibpqDefaults.isOption(name)
                            || PGProperty.forName(name) != null)) {
                values.remove(name);
                complete(values, name, decode(nameAndValue[1]));
            } else if (name.equals("ssl")) {
                values.put(name, "true");
            } else if (!pair.isEmpty() && !IGNORED.matcher(name).matches()) {
                throw invalid((mayBePassword ? "an option" : "the option " + StrayCharacters.quoted(name))
                        + " is unknown or has no value. There are " + String.join(", ", OPTIONS)
                        + ", and those of the JDBC driver. In a password, write & as %26 and ? as %3F");
            }
            if (!jdbc && pair.equals("ssl=true")) {
                // In libpq, the later option wins.
                values.computeIfPresent(
                        "sslmode", (key, mode) -> LibpqTlsSettings.allowsPlainText(mode) ? "require" : mode);
            }
            mayBePassword |= name.endsWith("password");
        }
        return own.length() == 0 ? UrlOptions.none() : UrlOptions.parse(own.toString(), "a database", OPTIONS);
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

    static IllegalArgumentException invalid(String problem) {
        return new IllegalArgumentException("invalid database URL: " + problem + ". Expected " + FORM);
    }

    PostgresUrl with(String property, String value) {
        Map<String, String> changed = new HashMap<>(properties);
        changed.put(property, value);
        return new PostgresUrl(hosts, dbname, Map.copyOf(changed), options, tls);
    }

    String database() {
        return dbname.isEmpty() ? user() : dbname;
    }

    String user() {
        return properties.getOrDefault("user", "");
    }

    private String hostList() {
        return hosts.stream().map(ServerAddress::toString).collect(Collectors.joining(","));
    }

    @Override
    public String toString() {
        return "postgresql://" + user() + "@" + hostList() + "/" + database();
    }
}

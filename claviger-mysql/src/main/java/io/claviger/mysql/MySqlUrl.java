package io.claviger.mysql;

import io.claviger.ServerAddress;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.UrlOptions;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The URL of a database. Any part of a malformed URL may be a part of the password, so no message quotes one.
 *
 * @param login the user and the password, under the names that both drivers use. They replace those in a JDBC URL
 * @param options Claviger's own options
 */
record MySqlUrl(Target target, Map<String, String> login, UrlOptions options) {
    private static final int DEFAULT_PORT = 3306;
    private static final Pattern START = Pattern.compile("(mysql|mariadb)://");

    /** A question mark without an option behind it belongs to a password. */
    private static final Pattern QUERY = Pattern.compile("\\?(?=[\\w-]+=|[^@]*$)");

    /** The drivers would read other characters as options. */
    private static final Pattern HOST = Pattern.compile("[\\w.:%-]+");

    private static final List<String> OPTIONS =
            List.of("session-ttl", "connect-timeout", "label", "lazy", "share-statements", "password-file");

    /** Where the database is. */
    sealed interface Target {}

    /** The target of a {@code mysql:} URL. Either driver can connect to it. */
    record Server(ServerAddress address, String database, SslMode sslMode, Optional<Path> ca) implements Target {}

    /** The target of a JDBC URL, which only its driver understands. */
    record Jdbc(String location, List<String> driverOptions) implements Target {}

    /** The target of a {@code jdbc:mysql:} URL for MariaDB's driver, with that driver's properties. */
    record Translated(Jdbc original, Server server, Map<String, String> properties) implements Target {}

    /** The values of {@code ssl-mode}, as MySQL's own programs name them. */
    enum SslMode {
        DISABLED,
        PREFERRED,
        REQUIRED,
        VERIFY_CA,
        VERIFY_IDENTITY;

        static SslMode of(String text, String option) {
            String name = text.toUpperCase(Locale.ROOT).replace('-', '_');
            return Arrays.stream(values())
                    .filter(known -> known.name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> invalid(option + " is one of " + Arrays.toString(values())));
        }
    }

    static MySqlUrl parse(String text, Map<String, String> environment) {
        String url = StrayCharacters.remove(text);
        if (url.startsWith("jdbc:mysql:") || url.startsWith("jdbc:mariadb:")) {
            return parseJdbc(url);
        }
        Matcher start = START.matcher(url);
        if (!start.lookingAt()) {
            throw invalid("it does not begin with mysql://, mariadb://, jdbc:mysql: or jdbc:mariadb:");
        }
        // Only in a form of HTML does a plus sign stand for a blank.
        String[] locationAndQuery = QUERY.split(url.substring(start.end()).replace("+", "%2B"), 2);
        String location = locationAndQuery[0];
        int at = location.lastIndexOf('@');
        String[] userAndPassword = location.substring(0, Math.max(0, at)).split(":", 2);
        String user = decode(userAndPassword[0]);
        String password = userAndPassword.length == 2 ? decode(userAndPassword[1]) : "";
        Map<String, String> login = Map.of(
                "user", user.isEmpty() ? System.getProperty("user.name", "") : user,
                "password", password.isEmpty() ? environment.getOrDefault("MYSQL_PWD", "") : password);
        String[] hostAndDatabase = location.substring(at + 1).split("/", 2);
        ServerAddress address = address(hostAndDatabase[0]);
        String database = hostAndDatabase.length == 2 ? hostAndDatabase[1] : "";
        if (database.isEmpty()) {
            throw invalid("it names no database");
        }
        if (database.contains("=") || user.contains("=")) {
            throw invalid(
                    "an option is in the wrong place. Write ? before the first option, and & before each other one");
        }
        UrlOptions options = options(locationAndQuery.length == 2 ? locationAndQuery[1] : "");
        Optional<Path> ca = options.file("ssl-ca");
        return new MySqlUrl(new Server(address, decode(database), sslMode(options, ca), ca), login, options);
    }

    private static void refuseUserBeforeHost(String url) {
        if (url.matches("(?s)jdbc:mariadb:([^?]*|[^=]*)@.*")) {
            // The driver would take the password for a port, and quote it.
            throw invalid("jdbc:mariadb: takes no user before the host. Add ?user=USER, or begin with mysql://");
        }
    }

    private static MySqlUrl parseJdbc(String url) {
        refuseUserBeforeHost(url);
        String[] locationAndQuery = url.split("\\?", 2);
        List<String> own = new ArrayList<>();
        List<String> ofDriver = new ArrayList<>();
        for (String pair : locationAndQuery.length == 2 ? locationAndQuery[1].split("&") : new String[0]) {
            String name = pair.split("=", 2)[0];
            if (name.equals("ssl-mode") || name.equals("ssl-ca")) {
                // The drivers would ignore it, and connect without TLS.
                throw invalid(
                        "a JDBC URL has no option " + name + ". Use the driver's sslMode, or begin with mysql://");
            }
            (OPTIONS.contains(name) ? own : ofDriver).add(pair);
        }
        return new MySqlUrl(
                new Jdbc(locationAndQuery[0], List.copyOf(ofDriver)), Map.of(), options(String.join("&", own)));
    }

    @SuppressWarnings("UnusedException") // The message of the cause may have a part of the password.
    private static UrlOptions options(String query) {
        List<String> known =
                Stream.concat(OPTIONS.stream(), Stream.of("ssl-mode", "ssl-ca")).toList();
        try {
            return query.isEmpty() ? UrlOptions.none() : UrlOptions.parse(query, "a MySQL database", known);
        } catch (IllegalArgumentException wrong) {
            throw query.contains("@") ? invalid("an option is invalid. In a password, write ? as %3F") : wrong;
        }
    }

    @SuppressWarnings("UnusedException") // The message of the cause may have a part of the password.
    static ServerAddress address(String text) {
        if (text.contains(",")) {
            throw invalid("it names several hosts. Name one, or use a JDBC URL");
        }
        try {
            ServerAddress address = ServerAddress.parse(text, DEFAULT_PORT);
            if (HOST.matcher(address.host()).matches()) {
                return address;
            }
        } catch (IllegalArgumentException quotesTheUrl) {
            // The message below covers it.
        }
        throw invalid("the host or the port is missing or malformed. Write an IPv6 address in brackets");
    }

    private static SslMode sslMode(UrlOptions options, Optional<Path> ca) {
        SslMode mode = options.text("ssl-mode")
                .map(text -> SslMode.of(text, "ssl-mode"))
                .orElse(ca.isPresent() ? SslMode.VERIFY_CA : SslMode.PREFERRED);
        if (ca.isPresent() && mode != SslMode.VERIFY_CA && mode != SslMode.VERIFY_IDENTITY) {
            throw invalid("ssl-mode=" + mode + " would ignore ssl-ca. Use VERIFY_IDENTITY or VERIFY_CA");
        }
        if (ca.filter(file -> !Files.isRegularFile(file) || !Files.isReadable(file))
                .isPresent()) {
            throw invalid("ssl-ca names no file that this user can read");
        }
        return mode;
    }

    @SuppressWarnings("UnusedException") // The message of the cause may have a part of the password.
    static String decode(String text) {
        try {
            return URLDecoder.decode(text, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException quotesTheUrl) {
            throw invalid("a % is not followed by two hexadecimal digits. Write % as %25");
        }
    }

    private static IllegalArgumentException invalid(String problem) {
        return new IllegalArgumentException(
                "invalid database URL: " + problem + ". Expected mysql://USER@HOST:PORT/DATABASE?OPTION=VALUE");
    }

    /** Returns this JDBC URL with the scheme {@code jdbc:mariadb:}. */
    MySqlUrl withMariaDbScheme() {
        Jdbc jdbc = (Jdbc) target;
        String location = jdbc.location().replaceFirst("^jdbc:mysql:", "jdbc:mariadb:");
        refuseUserBeforeHost(location);
        return new MySqlUrl(new Jdbc(location, jdbc.driverOptions()), login, options);
    }

    /** Returns this URL with another {@code user} or {@code password}. */
    MySqlUrl with(String property, String value) {
        Map<String, String> changed = new HashMap<>(login);
        changed.put(property, value);
        return new MySqlUrl(target, Map.copyOf(changed), options);
    }

    @Override
    public String toString() {
        return switch (target) {
            case Server server -> "mysql://" + login.get("user") + "@" + server.address() + "/" + server.database();
            case Translated translated -> withoutSecrets(translated.original());
            case Jdbc jdbc -> withoutSecrets(jdbc);
        };
    }

    /** Connector/J also accepts a password before a host, and in parentheses. A ? in it would leave no path. */
    private static String withoutSecrets(Jdbc jdbc) {
        return jdbc.location()
                .replaceFirst("(?s)//.*@", "//")
                .replaceFirst("(?s)[(;&=].*", "…")
                .replaceFirst("//[^/]*$", "//…");
    }
}

package io.claviger.cli.options;

import static io.claviger.internal.text.SecretMasker.HIDDEN;

import io.claviger.internal.text.PlaceholderDetector;
import io.claviger.internal.text.StrayCharacters;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Recognizes the URLs of databases, and removes passwords from URLs. Loads no driver. */
public final class ConnectionUrls {
    /**
     * Matches all that is meant as a database, also in forms that are then refused: other JDBC URLs, and libpq's keywords.
     * {@code postgres:7654} is a server on the host {@code postgres}. The first group matches MySQL and MariaDB.
     */
    private static final Pattern DATABASE = Pattern.compile(
            "(?is)((?:jdbc:)?(?:mysql|mariadb)(?:\\+\\w+)?:(?![0-9])).*"
                    + "|(postgres[\\w+]*|jdbc):(?![0-9]+/?([,?].*)?$).*|(host|hostaddr|port|dbname|user|password|service) *=.*");

    /** Matches the start of the query. A question mark without an option behind it belongs to a password. */
    private static final Pattern QUERY = Pattern.compile("\\?(?=[\\w-]+=|[^@]*$)");

    private static final Pattern PASSWORD = Pattern.compile("(?is)://[^/?:]*:(.*)@|[?&][\\w-]*password=([^&]*)");

    /** Matches an option of a server or a database that names a file. */
    private static final Pattern FILE =
            Pattern.compile("([?&](?:password-file|ca|cert|key|sslrootcert|sslcert|sslkey|ssl-ca)=)([^&]+)");

    private static final Pattern HOST_OPTION = Pattern.compile("(?i)[?&](?:host|hostaddr|service)=([^&]*)");

    private static final Pattern PASSWORD_FILE = Pattern.compile("([?&]password-file=)([^&]+)");

    private ConnectionUrls() {}

    /** Returns whether the text of {@code --url} names a database. */
    public static boolean isDatabase(String url) {
        return DATABASE.matcher(StrayCharacters.remove(url)).matches();
    }

    /** Returns whether the text of {@code --url} names a MySQL or MariaDB database. */
    public static boolean isMySql(String url) {
        Matcher database = DATABASE.matcher(StrayCharacters.remove(url));
        return database.matches() && database.group(1) != null;
    }

    /**
     * Returns the hosts that a URL names, also in libpq's options. The usual addresses of loopback count as
     * {@code localhost}, and a URL without a host has the empty one.
     */
    static Set<String> hosts(String url) {
        String[] locationAndQuery = QUERY.split(StrayCharacters.remove(url), 2);
        StringBuilder lists = new StringBuilder(
                locationAndQuery[0].replaceFirst("(?s)^[\\w+:]*://(.*@)?", "").split("/", 2)[0]);
        Matcher option = HOST_OPTION.matcher(url);
        while (option.find()) {
            lists.append(',').append(option.group(1));
        }
        Set<String> hosts = new HashSet<>();
        for (String entry : lists.toString().toLowerCase(Locale.ROOT).split(",", -1)) {
            String host = entry.strip().replaceFirst(":[0-9]*$", "");
            hosts.add(host.equals("127.0.0.1") || host.equals("[::1]") ? "localhost" : host);
        }
        return hosts;
    }

    /** Returns a valid URL without its passwords, for a printed command. The other options stay. */
    public static String withoutPassword(String url) {
        String location = QUERY.split(url, 2)[0];
        return location.replaceFirst("(?s)(://[^/?:]*):.*@", "$1@")
                + query(url, option -> !option.matches("(?is)[\\w-]*password\\d*=.*"));
    }

    /** Returns whether a password in a URL is a placeholder. */
    static boolean hasPlaceholderAsPassword(String url) {
        return PASSWORD.matcher(StrayCharacters.remove(url))
                .results()
                .anyMatch(found ->
                        PlaceholderDetector.isWhole(Objects.requireNonNullElse(found.group(1), found.group(2))));
    }

    /** Makes the relative names of files absolute, if a directory has these files. Others start from the working directory. */
    static String withFilesIn(Path folder, String url) {
        return FILE.matcher(url)
                .replaceAll(option -> Matcher.quoteReplacement(
                        option.group(1) + (isIn(folder, option.group(2)) ? encoded(folder) : "") + option.group(2)));
    }

    private static boolean isIn(Path folder, String encodedName) {
        try {
            Path name = Path.of(URLDecoder.decode(encodedName, StandardCharsets.UTF_8));
            return !name.isAbsolute() && Files.exists(folder.resolve(name));
        } catch (IllegalArgumentException malformed) {
            // Reading the URL refuses it.
            return false;
        }
    }

    private static boolean isFile(String encodedName) {
        try {
            return Files.exists(Path.of(URLDecoder.decode(encodedName, StandardCharsets.UTF_8)));
        } catch (IllegalArgumentException malformed) {
            return false;
        }
    }

    private static String encoded(Path folder) {
        return URLEncoder.encode(folder + "/", StandardCharsets.UTF_8)
                .replace("+", "%20")
                .replace("%2F", "/");
    }

    /** Returns a valid URL with another value for an option. */
    public static String withOption(String url, String name, String encodedValue) {
        String others = query(url, option -> !option.startsWith(name + "="));
        return QUERY.split(url, 2)[0] + others + (others.isEmpty() ? "?" : "&") + name + "=" + encodedValue;
    }

    private static String query(String url, Predicate<String> keeps) {
        String[] locationAndQuery = QUERY.split(url, 2);
        String query = locationAndQuery.length == 1
                ? ""
                : Arrays.stream(locationAndQuery[1].split("&")).filter(keeps).collect(Collectors.joining("&"));
        return query.isEmpty() ? "" : "?" + query;
    }

    /** Hides the value of {@code password-file} unless that file exists, because it may be the password itself. */
    public static String withMaskedPasswordFile(String url) {
        return PASSWORD_FILE.matcher(url).replaceAll(option -> isFile(option.group(2)) ? "$0" : "$1" + HIDDEN);
    }

    /** Hides all that may be a password in a URL, which may be malformed. */
    public static String masked(String url) {
        return url.replaceFirst("(?is)(password=|pwd=).*", "$1" + HIDDEN)
                .replaceFirst(
                        "(?s)^([\\w+:-]*://[^:]*|(?!.*://|dynamodb:|claviger\\+unix:)[^:]*):.*@", "$1:" + HIDDEN + "@");
    }
}

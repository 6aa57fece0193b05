package io.claviger.postgresql;

import io.claviger.internal.text.StrayCharacters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the settings with which libpq completes a URL, as far as they choose the database or check its TLS (P10). */
final class LibpqDefaults {
    /** Options, with their variables. */
    private static final Map<String, String> LOCATION = Map.of(
            "host", "PGHOST", "hostaddr", "PGHOSTADDR", "port", "PGPORT", "dbname", "PGDATABASE", "user", "PGUSER");

    private static final Map<String, String> TLS = Map.ofEntries(
            Map.entry("sslmode", "PGSSLMODE"),
            Map.entry("sslrootcert", "PGSSLROOTCERT"),
            Map.entry("sslcert", "PGSSLCERT"),
            Map.entry("sslkey", "PGSSLKEY"),
            Map.entry("sslcertmode", "PGSSLCERTMODE"),
            Map.entry("sslcrl", "PGSSLCRL"),
            Map.entry("sslcrldir", "PGSSLCRLDIR"),
            Map.entry("sslnegotiation", "PGSSLNEGOTIATION"),
            Map.entry(LibpqTlsSettings.MIN_VERSION, "PGSSLMINPROTOCOLVERSION"),
            Map.entry(LibpqTlsSettings.MAX_VERSION, "PGSSLMAXPROTOCOLVERSION"),
            Map.entry("channel_binding", "PGCHANNELBINDING"),
            Map.entry("gssencmode", "PGGSSENCMODE"));

    /** The directory of the system's services is compiled into libpq. These are those of the usual packages. */
    private static final List<String> SYSTEM_FOLDERS = List.of(
            "/etc/postgresql-common", "/etc/sysconfig/pgsql", "/etc/postgresql", "/etc", "/usr/local/pgsql/etc");

    private LibpqDefaults() {}

    static boolean isOption(String name) {
        return LOCATION.containsKey(name) || TLS.containsKey(name);
    }

    static String home(Map<String, String> environment) {
        return environment.getOrDefault("HOME", System.getProperty("user.home", ""));
    }

    /** Returns the options that variables set. An empty value sets nothing. */
    static Map<String, String> ofVariables(Map<String, String> given, Map<String, String> environment) {
        Map<String, String> options = new HashMap<>(LOCATION);
        options.putAll(TLS);
        options.replaceAll((name, variable) -> environment.getOrDefault(variable, ""));
        String mode = environment.getOrDefault("PGSSLMODE", "");
        boolean requires = "true".equals(given.get("ssl"))
                ? LibpqTlsSettings.allowsPlainText(mode)
                : mode.isEmpty() && environment.getOrDefault("PGREQUIRESSL", "").startsWith("1");
        if (requires) {
            options.put("sslmode", "require");
        }
        return options;
    }

    /**
     * Returns the options for TLS of the service that is given, if any.
     *
     * @throws IllegalArgumentException if the service may choose the server or the database. Hosts can have different files of services, and
     *     older clients ignore them, so the same URL would lead to different locks
     */
    static Map<String, String> ofService(Map<String, String> given, boolean hasPort, Map<String, String> environment) {
        String name = given.get("service");
        if (name == null) {
            return Map.of();
        }
        Optional<Map<String, String>> found = find(name, environment);
        Map<String, String> options = new HashMap<>(found.orElse(Map.of("host", "", "dbname", "")));
        options.keySet().removeAll(given.keySet());
        if (hasPort) {
            options.remove("port");
        }
        if ("true".equals(given.get("ssl"))) {
            options.remove("sslmode");
        }
        options.remove("port", environment.getOrDefault("PGPORT", "5432"));
        options.remove("hostaddr", given.getOrDefault("host", ""));
        if (given.containsKey("dbname") || environment.containsKey("PGDATABASE")) {
            // Otherwise the database has the name of the user.
            options.remove("user");
        }
        List<String> chosen =
                options.keySet().stream().filter(LOCATION::containsKey).sorted().toList();
        if (!chosen.isEmpty()) {
            throw PostgresUrl.invalid(
                    "the service " + StrayCharacters.quoted(name) + " of service= or PGSERVICE would choose "
                            + String.join(" and ", chosen) + ". Write host, port and database into the URL");
        }
        options.keySet().retainAll(TLS.keySet());
        return Collections.unmodifiableMap(options);
    }

    /** The driver's parser cannot be used: it drops a whole service for one option that only libpq knows. */
    private static Optional<Map<String, String>> find(String name, Map<String, String> environment) {
        List<String> files = new ArrayList<>();
        files.add(environment.getOrDefault("PGSERVICEFILE", home(environment) + "/.pg_service.conf"));
        String system = environment.get("PGSYSCONFDIR");
        (system == null ? SYSTEM_FOLDERS : List.of(system)).forEach(folder -> files.add(folder + "/pg_service.conf"));
        return files.stream()
                .map(Path::of)
                .filter(Files::isRegularFile)
                .flatMap(file -> read(file, name).stream())
                .findFirst();
    }

    private static Optional<Map<String, String>> read(Path file, String name) {
        List<String> lines;
        try {
            lines = new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                    .replace("\uFEFF", "")
                    .lines()
                    .map(String::strip)
                    .dropWhile(line -> !line.startsWith("[" + name + "]"))
                    .toList();
        } catch (IOException unreadable) {
            return Optional.empty();
        }
        Map<String, String> options = new HashMap<>();
        lines.stream()
                .skip(1)
                .takeWhile(line -> !line.startsWith("["))
                .map(line -> line.split("\\s*=\\s*", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> options.putIfAbsent(pair[0], pair[1]));
        // The options of a service in LDAP are unknown.
        return lines.isEmpty() || options.keySet().stream().anyMatch(key -> key.startsWith("ldap"))
                ? Optional.empty()
                : Optional.of(options);
    }
}

package io.claviger.cli.process;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Sets the properties of this JVM for trust, proxies and host names.
 *
 * <p>{@code JAVA_TOOL_OPTIONS} and its relatives may be meant for a command under a lock or for a server. Then the
 * launcher hides them from this JVM. But they also specify how Java reaches the network on this host. Only that part is
 * applied here. It may contain passwords, so it cannot be on the command line.
 */
public final class JvmNetworkProperties {
    private static final List<String> PREFIXES = List.of(
            "aws.",
            "com.redhat.fips",
            "com.sun.net.",
            "com.sun.security.",
            "http.",
            "https.",
            "java.net.",
            "java.security.auth.login.config",
            "java.security.krb5.",
            "java.security.properties",
            "javax.net.ssl.",
            "javax.security.auth.",
            "jdk.certpath.",
            "jdk.http.",
            "jdk.net.",
            "jdk.security.",
            "jdk.tls.",
            "networkaddress.",
            "proxyHost",
            "proxyPort",
            "socks",
            "sun.net.",
            "sun.security.jgss.",
            "sun.security.ssl.");

    /** The JDK keeps addresses for 30 s and failures for 10 s. A lock would end before a server's move is noticed. */
    private static final String CACHE_SECONDS = "1";

    private JvmNetworkProperties() {}

    /** Sets the properties. Call it before anything uses the network. */
    public static void apply() {
        // The order is Java's: the command line, with CLAVIGER_JAVA_OPTS, overrides the first two variables.
        Map<String, String> weak = properties(CallerEnvironment.renamed("JAVA_TOOL_OPTIONS"));
        weak.putAll(properties(CallerEnvironment.renamed("JDK_JAVA_OPTIONS")));
        weak.forEach(System.getProperties()::putIfAbsent);
        properties(CallerEnvironment.renamed("_JAVA_OPTIONS")).forEach(System::setProperty);

        System.getProperties().putIfAbsent("sun.net.inetaddr.ttl", CACHE_SECONDS);
        System.getProperties().putIfAbsent("sun.net.inetaddr.negative.ttl", CACHE_SECONDS);
        // Security.setProperty would search all jars for a logger, which slows the start.
        File overrides = new File(InstallLocation.lib(), "java.security");
        if (overrides.isAbsolute() && overrides.isFile()) {
            System.getProperties().putIfAbsent("java.security.properties", overrides.getPath());
        }
    }

    /** Returns the network properties among Java options, also those in files that the options name. */
    static Map<String, String> properties(String options) {
        Map<String, String> properties = new LinkedHashMap<>();
        for (String word : words(options)) {
            for (String option : expand(word)) {
                int equals = option.indexOf('=');
                String name = equals < 0 ? option : option.substring(0, equals);
                if (PREFIXES.stream().anyMatch(prefix -> name.startsWith("-D" + prefix))) {
                    properties.put(name.substring("-D".length()), equals < 0 ? "" : option.substring(equals + 1));
                }
            }
        }
        return properties;
    }

    private static List<String> expand(String word) {
        for (String prefix : List.of("@", "-XX:VMOptionsFile=")) {
            if (word.startsWith(prefix)) {
                try {
                    Path file = Path.of(word.substring(prefix.length()));
                    // Reading a pipe would take its content from the command.
                    return Files.isRegularFile(file)
                            ? words(Files.readString(file).replaceAll("(?m)(^|\\s)#.*", ""))
                            : List.of();
                } catch (IOException | InvalidPathException e) {
                    return List.of(); // The command may read the file elsewhere, or as another user.
                }
            }
        }
        return List.of(word);
    }

    /** Splits options as Java does: at blanks, except in single or double quotes. */
    private static List<String> words(String options) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        char quote = 0;
        for (int i = 0; i <= options.length(); i++) {
            char next = i < options.length() ? options.charAt(i) : ' ';
            if (quote == 0 && Character.isWhitespace(next)) {
                words.add(word.toString());
                word.setLength(0);
            } else if (quote == 0 ? next == '"' || next == '\'' : next == quote) {
                quote = quote == 0 ? next : 0;
            } else {
                word.append(next);
            }
        }
        return words;
    }
}

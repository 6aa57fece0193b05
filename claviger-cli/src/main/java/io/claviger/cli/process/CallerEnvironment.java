package io.claviger.cli.process;

import java.util.HashMap;
import java.util.Map;

/**
 * The environment of the caller of the launcher. The launcher replaces a locale that supports only ASCII. It also
 * renames the variables that would change this JVM, but are meant for a command under a lock or for a server.
 */
public final class CallerEnvironment {
    /** The variable in which the launcher keeps an LC_ALL that it replaced. It is empty if LC_ALL was not set. */
    public static final String ORIGINAL_LOCALE_VARIABLE = "CLAVIGER_LC_ALL";

    private static final String RENAMED_PREFIX = "_CLAVIGER_CALLER_";

    private CallerEnvironment() {}

    /** Returns the value of a variable that the launcher has renamed; empty if there is none. */
    static String renamed(String name) {
        return System.getenv().getOrDefault(RENAMED_PREFIX + name, "");
    }

    /** Returns the variables of this JVM, without the changes of the launcher. */
    static Map<String, String> variables() {
        Map<String, String> variables = new HashMap<>(System.getenv());
        System.getenv().forEach((name, value) -> {
            if (name.startsWith(RENAMED_PREFIX)) {
                variables.remove(name);
                variables.put(name.substring(RENAMED_PREFIX.length()), value);
            }
        });
        String locale = variables.remove(ORIGINAL_LOCALE_VARIABLE);
        if (locale != null && locale.isEmpty()) {
            variables.remove("LC_ALL");
        } else if (locale != null) {
            variables.put("LC_ALL", locale);
        }
        return variables;
    }
}

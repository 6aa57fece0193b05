package io.claviger.cli.tcpnetlock;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Checks lock names and client ids. The patterns must match the whole text. The original also accepted a line end after
 * the name. After such a name, each response belonged to the previous request.
 */
final class TcpnetlockNameValidator {
    private static final Pattern LOCK_NAME = Pattern.compile("[a-zA-Z0-9_-]+");
    private static final Pattern CLIENT_ID = Pattern.compile("[a-zA-Z0-9.@_-]+");
    private static final Pattern SEPARATOR = Pattern.compile("[ ./]");
    private static final Pattern OUTER_UNDERSCORES = Pattern.compile("\\A_+|_+\\z");
    private static final Pattern NOT_IN_LOCK_NAME = Pattern.compile("[^a-zA-Z0-9_-]");

    private TcpnetlockNameValidator() {}

    static boolean isLockName(String text) {
        return LOCK_NAME.matcher(text).matches();
    }

    static boolean isClientId(String text) {
        return CLIENT_ID.matcher(text).matches();
    }

    /**
     * Derives a lock name from a command. Returns an empty text if the command has no character that a name may have.
     */
    static String fromCommand(List<String> command) {
        String joined = SEPARATOR.matcher(String.join(" ", command)).replaceAll("_");
        String stripped = OUTER_UNDERSCORES.matcher(joined).replaceAll("");
        return NOT_IN_LOCK_NAME.matcher(stripped).replaceAll("");
    }
}

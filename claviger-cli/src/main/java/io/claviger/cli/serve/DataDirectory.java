package io.claviger.cli.serve;

import java.nio.file.Path;
import java.util.Map;

/** Finds the directory in which a server keeps its state. */
final class DataDirectory {
    private DataDirectory() {}

    /**
     * Returns the default directory. The XDG Base Directory Specification defines it for data that must survive
     * restarts.
     */
    static Path usual(Map<String, String> environment) {
        String state = environment.getOrDefault("XDG_STATE_HOME", "");
        if (state.startsWith("/")) {
            return Path.of(state, "claviger");
        }
        // Java takes user.home from the user's account, and ignores HOME.
        String home = environment.getOrDefault("HOME", "");
        return Path.of(home.startsWith("/") ? home : System.getProperty("user.home"), ".local", "state", "claviger");
    }
}

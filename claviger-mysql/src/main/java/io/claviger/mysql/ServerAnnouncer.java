package io.claviger.mysql;

import io.claviger.client.internal.jdbc.ConnectionSource;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.Set;

/** Logs the database of a client, and each warning about its servers, once. Used by the thread that connects. */
final class ServerAnnouncer {
    private static final System.Logger LOG = System.getLogger("io.claviger.mysql");

    private final ConnectionSource source;
    private final Level databaseLevel;
    private final Set<String> logged = new HashSet<>();

    ServerAnnouncer(ConnectionSource source, Level databaseLevel) {
        this.source = source;
        this.databaseLevel = databaseLevel;
    }

    void announce(ServerInspection server, String database, ControlRow control) {
        log(databaseLevel, "The locks are in the database '" + database + "' of " + source);
        server.warnings(control).forEach(warning -> log(Level.WARNING, warning));
    }

    private void log(Level level, String text) {
        if (logged.add(text)) {
            // The user can be a login with an encoded colon.
            LOG.log(level, text.replaceFirst("(?s)//.*@", "//").replaceAll("\\p{Cc}", "?"));
        }
    }
}

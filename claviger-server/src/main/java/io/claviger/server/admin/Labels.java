package io.claviger.server.admin;

import io.claviger.server.access.Caller;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The form of a server's labels. Without an access file, a colon in a label is only text. */
public enum Labels {
    /** The labels are those of the clients. */
    PLAIN,
    /** The server puts the identity in front, see {@link Caller#label}. */
    WITH_IDENTITY;

    /** Administrators on the Unix socket have no identity, and neither have nodes or addresses in the history. */
    private static final Pattern IDENTIFIED = Pattern.compile("([\\w.-]+): (.+)", Pattern.DOTALL);

    Client client(String label) {
        Matcher parts = IDENTIFIED.matcher(label);
        if (this == PLAIN || !parts.matches()) {
            return Client.of(label);
        }
        Client own = Client.of(parts.group(2));
        return new Client(label, parts.group(1), own.program(), own.host(), own.user(), own.pid());
    }
}

package io.claviger.server.admin;

import io.claviger.server.access.Caller;
import io.claviger.wire.ProtocolTexts.IdentifiedLabel;

/** The format of a server's session labels. Without an access file, a colon in a label is only text. */
public enum SessionLabelFormat {
    /** The labels are those of the clients. */
    PLAIN,
    /** The server puts the identity in front, see {@link Caller#label}. */
    WITH_IDENTITY;

    ParsedClientLabel client(String label) {
        // Administrators on the Unix socket have no identity, and neither have nodes or addresses in the history.
        IdentifiedLabel parts = IdentifiedLabel.parse(label).orElse(null);
        if (this == PLAIN || parts == null) {
            return ParsedClientLabel.of(label);
        }
        ParsedClientLabel own = ParsedClientLabel.of(parts.own());
        return new ParsedClientLabel(label, parts.identity(), own.program(), own.host(), own.user(), own.pid());
    }
}

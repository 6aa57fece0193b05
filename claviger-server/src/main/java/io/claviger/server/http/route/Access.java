package io.claviger.server.http.route;

/** The checks that a request must pass before it reaches its route. Roles are checked later, for each name. */
public enum Access {
    /** None. It passes even the connection limit, so that no supervisor ends a server that has clients. */
    PROBE,
    /** Needs no password, because the answer names no client and no lock. */
    PUBLIC,
    /** Needs the password. As in LDLM, the scheme Bearer is refused, unless the server has identities. */
    LDLM,
    /** Needs the password, and even the answer to a GET is not for the pages of other sites. */
    PRIVATE;

    /** Returns whether a request must prove its identity, if the server has passwords. */
    public boolean needsPassword() {
        return this == LDLM || this == PRIVATE;
    }
}

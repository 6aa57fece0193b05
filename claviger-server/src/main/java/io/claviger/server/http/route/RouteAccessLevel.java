package io.claviger.server.http.route;

/** The checks that a request must pass before it reaches its route. Roles are checked later, for each name. */
public enum RouteAccessLevel {
    /**
     * None. It is exempt even from the connection limit, so that no supervisor kills a server whose connections are all
     * in use.
     */
    PROBE,
    /** Needs no password, because the response names no client and no lock. */
    PUBLIC,
    /** Needs the password. As in LDLM, the scheme Bearer is refused, unless the server has identities. */
    LDLM,
    /** Needs the password, and even the response to a GET must be hidden from the pages of other sites. */
    PRIVATE;

    /** Returns whether a request must authenticate, if the server has passwords. */
    public boolean needsPassword() {
        return this == LDLM || this == PRIVATE;
    }
}

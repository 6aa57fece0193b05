package io.claviger.internal;

/** The reason why a server has refused a request because of the client's identity. See {@link Reasons}. */
public enum Denial {
    /** The identity lacks a role. */
    ROLE,
    /** The identity has reached one of its limits. */
    LIMIT
}

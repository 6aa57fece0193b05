package io.claviger.engine;

/** Specifies how long a session lives. */
public enum SessionKind {
    /** The session lives as long as a connection, and has no time to live. The host of the connection ends it. */
    CONNECTION,
    /** The session ends if its time to live passes without a {@link Command.RenewSession}. */
    TIMED,
    /** Like {@link #CONNECTION}, but its grants can outlive the connection; see {@link Command.DetachSession}. */
    KEPT
}

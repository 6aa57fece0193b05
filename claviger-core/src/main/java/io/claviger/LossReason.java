package io.claviger;

/** The reason why a holder lost a lock that it did not release. */
public enum LossReason {
    /**
     * The lease was not renewed in time: it has expired or is about to expire. Or the time limit of
     * {@link LockOptions#atMost()} has passed.
     */
    EXPIRED,
    /** An administrator revoked the grant. */
    REVOKED,
    /** Another client released the grant with its key. */
    RELEASED,
    /** The client that acquired the lock was closed. The lock of a task stays taken until that task has ended. */
    CLIENT_CLOSED,
    /**
     * The client's session has ended: it expired, a server without a data directory was restarted, or the session was
     * bound to a connection that broke.
     */
    SESSION_LOST,
    /**
     * No renewal was confirmed in time, because the server or the network is down. It also happens if the server has a
     * new IP address and the JVM still uses the old one: by default, for 30 seconds. To prevent that, set the security
     * properties {@code networkaddress.cache.ttl} and {@code networkaddress.cache.negative.ttl} to 1.
     *
     * <p>On DynamoDB, the table may also have refused or throttled the renewals; see {@link Lease#renewalFailure()}.
     */
    SERVER_UNREACHABLE,
    /** This process or its machine was suspended until it was too late to renew. */
    SUSPENDED
}

package io.claviger.internal.failure;

/** The reason why a client could not connect to a server. With several servers, it is that of the server in the message. */
public enum ConnectFailure {
    /** The host name has no address. */
    UNKNOWN_HOST,
    /** No server listens on the port or the socket. */
    CONNECTION_REFUSED,
    /** The password is missing or wrong, or was wrong too often. */
    PASSWORD,
    /** No CA that the client trusts has signed the server's certificate. */
    UNTRUSTED_CERTIFICATE,
    /** The database does not exist on its server. */
    UNKNOWN_DATABASE,
    /** The database is not PostgreSQL. */
    NOT_POSTGRESQL,
    /** The database is neither MySQL nor MariaDB. */
    NOT_MYSQL,
    /** The database is too old, has an unsafe setting, or refuses the statements of an option. */
    UNSUPPORTED_OPTION,
    /** Claviger's schema is not installed in the database. */
    SCHEMA_MISSING,
    /** The schema in the database needs a newer client. */
    SCHEMA_TOO_NEW,
    /** The role lacks a right in the database, or may not log in. */
    RIGHTS,
    /** The database is a standby, or read-only. */
    STANDBY,
    /** The database grants nothing for a while, after a failover or a restore. */
    PAUSED,
    /** Any other reason, or the exception is not about a connection. */
    OTHER;

    /** Returns the reason of an exception from opening a client or an administrator's connection. */
    public static ConnectFailure of(Throwable failure) {
        return Reasons.find(failure, ConnectFailure.class).orElse(OTHER);
    }

    /** Attaches this reason to a new exception, and returns that exception. */
    public <T extends Throwable> T attachTo(T failure) {
        return attachTo(failure, ConnectDetails.NONE);
    }

    /** Attaches this reason and its details to a new exception, and returns that exception. */
    public <T extends Throwable> T attachTo(T failure, ConnectDetails details) {
        return this == OTHER ? failure : Reasons.attach(failure, this, details);
    }
}

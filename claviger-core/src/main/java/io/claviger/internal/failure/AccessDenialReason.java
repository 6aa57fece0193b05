package io.claviger.internal.failure;

/** The reason why a server or a table has refused a request because of the client's identity. See {@link Reasons}. */
public enum AccessDenialReason {
    /** The identity lacks a role. */
    ROLE,
    /** The identity has reached one of its limits. */
    LIMIT,
    /** A DynamoDB table refuses the client: its credentials have expired, or a permission or the table is missing. */
    TABLE
}

package io.claviger.engine;

/**
 * The grant or the waiter of an owner key, at one index.
 *
 * @param name the name of the lock
 * @param leaseNanos the full length of the lease; 0 if there is none. It has no meaning for a revoked grant
 * @param view the state of the claim
 */
public record ClaimLookupResult(String name, long leaseNanos, LockView.ClaimView view) {}

package io.claviger.server.requests;

/**
 * The parameters of a request for a lock. They must be the same in each repetition (H2).
 *
 * @param ttlNanos the length of the lease
 * @param minimumNanos the minimum hold time; 0 for none
 * @param label describes the client for display; empty for the default
 * @param actor the job that the request is for; empty if unknown
 */
public record LockRequestParameters(
        String name, int permits, int capacity, long ttlNanos, long minimumNanos, String label, String actor) {}

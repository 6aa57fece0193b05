package io.claviger.server.text;

import io.claviger.engine.Command.Acquire;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;

/**
 * The parameters of a {@code lock} line.
 *
 * @param name the name of the lock
 * @param waitNanos the longest wait; 0 = do not wait
 * @param leaseNanos the lease; 0 = the lock is held as long as the connection lives
 * @param size how many permits the lock has
 * @param permits how many permits the request needs
 * @param keepHalfClosed whether the client keeps the lock when it closes its sending side
 * @param info whether answers contain the token and the key
 */
record LockRequest(
        String name, long waitNanos, long leaseNanos, int size, int permits, boolean keepHalfClosed, boolean info) {

    /** Reads and checks the parameters. The name is checked first, so its error comes first. */
    static LockRequest of(Request request) throws Refusal {
        return of(request.name(), request);
    }

    /** Does the same in session mode, which takes every name. */
    static LockRequest inSession(Request request) throws Refusal {
        return of(NameText.read(request.bytes(Param.NAME)), request);
    }

    private static LockRequest of(String name, Request request) throws Refusal {
        return new LockRequest(
                name,
                request.nanos(Param.WAIT, 0),
                request.nanos(Param.LEASE, 0),
                request.count(Param.SIZE),
                request.count(Param.PERMITS),
                request.flag(Param.HALF_CLOSE, "keep", "release"),
                request.flag(Param.INFO, "1", "0"));
    }

    Acquire command(Origin origin, OwnerKey key) {
        Waiting waiting = waitNanos > 0 ? Waiting.QUEUE : Waiting.NEVER;
        return new Acquire(origin, name, key, permits, size, leaseNanos, waiting);
    }
}

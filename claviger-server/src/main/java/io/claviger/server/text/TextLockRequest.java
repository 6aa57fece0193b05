package io.claviger.server.text;

import io.claviger.engine.Command.Acquire;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;

/**
 * The parameters of a {@code lock} line.
 *
 * @param name the name of the lock
 * @param waitNanos the wait timeout; 0 = do not wait
 * @param leaseNanos the lease; 0 = the lock is held as long as the connection lives
 * @param size how many permits the lock has
 * @param permits how many permits the request needs
 * @param keepHalfClosed whether the client keeps the lock when it closes its sending side
 * @param info whether responses contain the token and the key
 */
record TextLockRequest(
        String name, long waitNanos, long leaseNanos, int size, int permits, boolean keepHalfClosed, boolean info) {

    /** Reads and checks the parameters. The name is checked first, so its error comes first. */
    static TextLockRequest of(ParsedRequestLine request) throws InvalidLineException {
        return of(request.name(), request);
    }

    /** Does the same in session mode, which accepts every name. */
    static TextLockRequest inSession(ParsedRequestLine request) throws InvalidLineException {
        return of(LockNameEscaper.unescape(request.bytes(TextRequestParam.NAME)), request);
    }

    private static TextLockRequest of(String name, ParsedRequestLine request) throws InvalidLineException {
        return new TextLockRequest(
                name,
                request.nanos(TextRequestParam.WAIT, 0),
                request.nanos(TextRequestParam.LEASE, 0),
                request.count(TextRequestParam.SIZE),
                request.count(TextRequestParam.PERMITS),
                request.flag(TextRequestParam.HALF_CLOSE, "keep", "release"),
                request.flag(TextRequestParam.INFO, "1", "0"));
    }

    Acquire command(Origin origin, OwnerKey key) {
        Waiting waiting = waitNanos > 0 ? Waiting.QUEUE : Waiting.NEVER;
        return new Acquire(origin, name, key, permits, size, leaseNanos, waiting);
    }
}

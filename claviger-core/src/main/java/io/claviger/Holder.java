package io.claviger;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A grant of a name, as other clients see it. Immutable.
 *
 * @param token the fencing token of the grant; null if it has none
 * @param permits the number of permits; {@link Integer#MAX_VALUE} for the writer of a reader-writer lock, and
 *     2,147,483,646 divided by the limit for a holder of {@link LockClient#limit}
 * @param actor the job or thread that the lock is for, if the request named one; see {@link LockOptions#withActor}
 * @param label a description of the client for display, such as its host and process; empty while the lease is handed
 *     off and not adopted yet
 */
public record Holder(@Nullable FencingToken token, int permits, Optional<String> actor, String label) {
    /** Returns false only in a DynamoDB table, for a client of lynk or dynalock, and with {@code token=off}. */
    public boolean hasToken() {
        return token != null;
    }

    /**
     * Returns the fencing token of the grant.
     *
     * @throws UnsupportedOperationException unless it {@linkplain #hasToken has one}
     */
    @Override
    public FencingToken token() {
        if (token == null) {
            throw new UnsupportedOperationException("the holder '" + label + "' has no token. Ask hasToken() first");
        }
        return token;
    }
}

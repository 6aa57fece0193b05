package io.claviger;

import java.util.Optional;

/**
 * A grant of a name, as other clients see it. Immutable.
 *
 * @param token the fencing token of the grant
 * @param permits the number of permits; {@link Integer#MAX_VALUE} for the writer of a reader-writer lock, and
 *     2,147,483,646 divided by the limit for a holder of {@link LockClient#limit}
 * @param actor the job or thread that the lock is for, if the request named one; see {@link LockOptions#withActor}
 * @param label a description of the client for display, such as its host and process; empty while the lease is handed
 *     off and not adopted yet
 */
public record Holder(FencingToken token, int permits, Optional<String> actor, String label) {}

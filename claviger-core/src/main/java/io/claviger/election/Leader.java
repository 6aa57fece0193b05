package io.claviger.election;

import io.claviger.FencingToken;
import org.jspecify.annotations.Nullable;

/**
 * The leader of an election. Immutable.
 *
 * @param candidate the name of the candidate, as given to {@link LeaderElection#of}. If the name is locked without a
 *     campaign, this is the actor of the grant or, if it has none, the label of its client
 * @param token the fencing token of the leadership. A later leader has a greater token (SPEC S3). Null if it has none
 */
public record Leader(String candidate, @Nullable FencingToken token) {
    /** Returns whether the leader has a token; see {@link io.claviger.Holder#hasToken}. */
    public boolean hasToken() {
        return token != null;
    }

    /**
     * Returns the fencing token of the leadership.
     *
     * @throws UnsupportedOperationException unless it {@linkplain #hasToken has one}
     */
    @Override
    public FencingToken token() {
        if (token == null) {
            throw new UnsupportedOperationException(
                    "the leader '" + candidate + "' has no token. Ask hasToken() first");
        }
        return token;
    }
}

package io.claviger.server.requests;

import io.claviger.engine.AuxiliarySessionMarker;
import io.claviger.engine.OwnerKey;
import io.claviger.wire.DetachedSessionMarker;
import java.nio.ByteBuffer;

/**
 * The sessions and keys of a request in the engine. They are derived from its id, so every server finds
 * them again (H5), and the id itself is stored nowhere.
 *
 * @param owner the {@link Requester#owner()}
 * @param holding the session of the grant. It has no time to live, and ends with its grant
 * @param waiting the session of the waiter. It expires when the client stops polling (H3)
 * @param grant the key of the grant
 * @param waiter the key of the waiter, and of its grant until the client collects that
 * @param ticket the key of the grant while it moves from one session to the other
 */
record LockRequestKeys(String owner, long holding, long waiting, OwnerKey grant, OwnerKey waiter, OwnerKey ticket) {
    /** The start of the id of a detached lock. No id of the HTTP API has a colon. */
    static final String DETACHED = "detached:";

    static LockRequestKeys of(String owner, String id) {
        ByteBuffer bits = new KeyDerivationDigest("request").add(owner).add(id).finish();
        long holding = id.startsWith(DETACHED) ? DetachedSessionMarker.session(bits.getLong()) : bits.getLong();
        return new LockRequestKeys(owner, holding, bits.getLong(), key(bits), key(bits), key(bits));
    }

    private static OwnerKey key(ByteBuffer bits) {
        return new OwnerKey(bits.getLong(), bits.getLong());
    }

    /**
     * Returns the secrets of the two sessions. They differ for other parameters, which is how a server detects a
     * changed request (H2).
     */
    Secrets secrets(LockRequestParameters parameters) {
        ByteBuffer bits = new KeyDerivationDigest("terms")
                .add(grant.high())
                .add(grant.low())
                .add(parameters.name())
                .add(parameters.permits())
                .add(parameters.capacity())
                .add(parameters.ttlNanos())
                .add(parameters.minimumNanos())
                .add(parameters.label())
                .add(parameters.actor())
                .finish();
        return new Secrets(key(bits), AuxiliarySessionMarker.secret(waiting, bits.getLong()));
    }

    /** The secrets of the sessions of a request. */
    record Secrets(OwnerKey holding, OwnerKey waiting) {}
}

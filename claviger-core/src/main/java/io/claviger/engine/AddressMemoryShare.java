package io.claviger.engine;

/** The memory that the clients of one address use. It keeps one address from taking all the memory. */
final class AddressMemoryShare {
    final String address;

    /** The sessions of the address. The share is removed with the last one. */
    int sessions;

    /** Those of the sessions that only keep the reply to a write, for {@link ClientHoldingsView}. */
    int writes;

    /**
     * The approximate memory of the sessions and their claims. Each claim counts its name in full, although claims of
     * the same name share it.
     */
    long bytes;

    /** The memory of the kept replies, for {@link MemoryAdmission}. */
    long replyBytes;

    /** The grants and waiters of the sessions, for {@link ClientHoldingsView}. */
    int claims;

    /** The claims with an actor, for {@link MemoryAdmission}. */
    int actors;

    AddressMemoryShare(String address) {
        this.address = address;
    }
}

package io.claviger.server.ldlm;

import io.claviger.engine.Command;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.LdlmConfig;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Caller;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.LockAcquisition;
import io.claviger.server.sequencer.StateMachineLoop;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The LDLM sessions of a server, and the objects that they share. Confined to the engine's thread, unless a method
 * states otherwise.
 */
public final class LdlmSessionRegistry {
    /** These bits of a random UUID are fixed (RFC 9562, version 4). */
    private static final long VERSION_MASK = 0xf000L;

    private static final long VERSION_4 = 0x4000L;
    private static final long VARIANT_MASK = 0xc000_0000_0000_0000L;
    private static final long VARIANT = 0x8000_0000_0000_0000L;

    private final AuthorizationGate gate;
    private final CommandSequencer sequencer;
    private final StateMachineLoop loop;
    private final LongSupplier ids;
    private final Supplier<OwnerKey> secrets;
    private final LdlmConfig config;
    private final Set<LdlmSession> open = new LinkedHashSet<>();

    /** The requests with a key of the client's choice, until they are granted, refused or withdrawn. */
    private final Map<OwnerKey, PendingRequest> pending = new HashMap<>();

    private boolean closing;

    private record PendingRequest(String name, LockAcquisition request) {}

    /**
     * Creates the sessions of a server.
     *
     * @param ids generates session ids; each id is used once
     * @param secrets generates random keys; called on the engine's thread only
     */
    public LdlmSessionRegistry(
            AuthorizationGate gate,
            StateMachineLoop loop,
            LongSupplier ids,
            Supplier<OwnerKey> secrets,
            LdlmConfig config) {
        this.gate = gate;
        this.sequencer = gate.sequencer();
        this.loop = loop;
        this.ids = ids;
        this.secrets = secrets;
        this.config = config;
    }

    /**
     * Creates a session. The engine learns of it with its first request. Thread-safe.
     *
     * @param caller the identity that the session belongs to (A2)
     * @param label names the client for administrators; at most 1,024 characters
     * @param address the client's network address, see {@link Command.OpenSession}
     * @param disconnect closes the client's connection. It runs if the session ended because the outcome of a request
     *     is unknown
     */
    public LdlmSession newSession(Caller caller, String label, String address, Runnable disconnect) {
        return new LdlmSession(this, gate.submitterFor(caller), label, address, disconnect);
    }

    /** Creates a session like the other method, for a server without an access file. */
    public LdlmSession newSession(String label, String address, Runnable disconnect) {
        return newSession(Caller.UNRESTRICTED, label, address, disconnect);
    }

    /** Returns the gate of the server. Thread-safe. */
    public AuthorizationGate gate() {
        return gate;
    }

    /** Returns the first candidate whose session has neither locks nor waiting requests. Thread-safe. */
    public <T> CompletionStage<Optional<T>> firstWithoutLocks(List<T> candidates, Function<T, LdlmSession> sessionOf) {
        return sequencer.query(machine -> candidates.stream()
                .filter(candidate ->
                        machine.claimCount(sessionOf.apply(candidate).id()) == 0)
                .findFirst());
    }

    /** Returns {@link CommandSequencer#outage}. Thread-safe. */
    public Optional<String> outage() {
        return sequencer.outage();
    }

    /** Ends all waiting requests with the message that the server is closing. */
    public void close() {
        closing = true;
        List.copyOf(open).forEach(LdlmSession::serverCloses);
    }

    /** Returns the sequencer of the server. Thread-safe. */
    public CommandSequencer sequencer() {
        return sequencer;
    }

    StateMachineLoop loop() {
        return loop;
    }

    long nextId() {
        return ids.getAsLong();
    }

    OwnerKey nextSecret() {
        return secrets.get();
    }

    /** Returns a new key: a random UUID, which is LDLM's format. */
    OwnerKey nextKey() {
        OwnerKey random = secrets.get();
        return new OwnerKey((random.high() & ~VERSION_MASK) | VERSION_4, (random.low() & ~VARIANT_MASK) | VARIANT);
    }

    /** Returns whether locks survive the session that acquired them. */
    boolean locksOutliveSessions() {
        return config.keepOnDisconnect();
    }

    /**
     * Returns whether the server is closing and its locks must survive the restart. Then the end of a connection must
     * not release locks.
     */
    boolean isStopping() {
        return closing && kind() == SessionKind.KEPT;
    }

    SessionKind kind() {
        return config.keepOnDisconnect() || config.keepOnRestart() ? SessionKind.KEPT : SessionKind.CONNECTION;
    }

    /** Reserves a key for a request until it is settled. Returns false if another request has reserved the key. */
    boolean reserve(OwnerKey key, String name, LockAcquisition request) {
        PendingRequest reserved = new PendingRequest(name, request);
        request.whenSettled(() -> pending.remove(key, reserved));
        return pending.putIfAbsent(key, reserved) == null;
    }

    /** Withdraws the request that has reserved a key, if there is one and the caller may lock its name. */
    void withdraw(Caller caller, OwnerKey key) {
        PendingRequest reserved = pending.get(key);
        if (reserved != null && caller.may(AccessRole.LOCK, reserved.name())) {
            reserved.request().abort();
        }
    }

    void opened(LdlmSession session) {
        open.add(session);
    }

    void closed(LdlmSession session) {
        open.remove(session);
    }
}

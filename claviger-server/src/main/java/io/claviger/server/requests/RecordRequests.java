package io.claviger.server.requests;

import io.claviger.engine.AuxiliarySessionMarker;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.engine.SessionKind;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.Operation;
import io.claviger.server.requests.Outcome.Plain;
import io.claviger.server.sequencer.MachineLoop;
import io.claviger.server.sequencer.OwnerKeys;
import io.claviger.server.sequencer.Sequencer;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Reads and writes records for clients without a session. Thread-safe; the results never fail. */
public final class RecordRequests {

    private final AuthorizationGate gate;
    private final MachineLoop loop;
    private final Patience patience = new Patience(System::nanoTime);

    /** Confined to the engine's thread. */
    private final OwnerKeys secrets = new OwnerKeys();

    /** Creates the calls of a server. */
    public RecordRequests(AuthorizationGate gate, MachineLoop loop) {
        this.gate = gate;
        this.loop = loop;
    }

    /** Reads a record (K6). */
    public CompletableFuture<Outcome> read(Requester from, String key) {
        return call(
                from,
                engine -> engine.refusal(Operation.READ_RECORD, key)
                        .map(CompletableFuture::completedStage)
                        .orElseGet(() -> engine.query(machine -> machine.record(key)
                                .filter(record -> record.leftNanos() > 0)
                                .<Outcome>map(Outcome.Found::new)
                                .orElse(Plain.NO_RECORD))));
    }

    /** Writes a record. Its session ends at once, so it needs no room in the limits. */
    public CompletableFuture<Outcome> write(Requester from, RecordWrite write) {
        return call(from, engine -> {
            long session = secrets.next().high();
            return ifAllowed(engine, session, write, () -> {
                CompletionStage<Event.Reply> reply = Engine.inSession(
                        engine.submitBeyondLimits(engine.open(session, SessionKind.KEPT, 0, secrets.next(), "")),
                        engine.submit(write.command(Origin.unnumbered(session))));
                engine.send(new Command.DetachSession(session, 0));
                return reply.thenApply(RecordRequests::outcome);
            });
        });
    }

    /**
     * Writes a record unless a call with this key has done so, and returns the first outcome (H6).
     *
     * <p>The key selects a session, in which the write has the number 1. So the engine keeps its reply (S8). The secret and
     * the connection epoch follow from the write. So another write can neither attach, nor have an effect (S4).
     */
    public CompletableFuture<Outcome> writeOnce(Requester from, RecordWrite write, String idempotencyKey) {
        ByteBuffer ofKey =
                new Digest("key").add(from.owner()).add(idempotencyKey).finish();
        long session = ofKey.getLong();
        ByteBuffer ofWrite = write.fingerprint(ofKey.getLong());
        OwnerKey secret = AuxiliarySessionMarker.secret(session, ofWrite.getLong());
        int epoch = 2 + (ofWrite.getInt() >>> 2);
        return call(
                from,
                engine -> ifAllowed(engine, session, write, () -> {
                    Command open = engine.open(session, SessionKind.TIMED, AuxiliarySessionMarker.WRITE_NANOS, secret, "");
                    CompletionStage<Event.Reply> attached = Engine.inSession(
                            write.isDueAtALimit() ? engine.submitBeyondLimits(open) : engine.submit(open),
                            engine.submit(new Command.AttachSession(session, secret, epoch)));
                    CompletionStage<Event.Reply> written =
                            engine.submit(write.command(new Origin(session, epoch, 1, 0)));
                    return attached.thenCombine(
                            written, (first, second) -> outcome(first instanceof Event.Rejected ? first : second));
                }));
    }

    /**
     * Refuses a write before it opens a session (A1). A repetition goes on, because it may have taken effect before the
     * role was removed (K4).
     */
    private static CompletionStage<Outcome> ifAllowed(
            Engine engine, long session, RecordWrite write, Supplier<CompletionStage<Outcome>> step) {
        if (!engine.requester().caller().isNamed()) {
            return step.get();
        }
        return engine.query(machine -> machine.hasSession(session)
                        ? Optional.<Event.Rejected>empty()
                        : engine.pass().denial(write.command(Origin.unnumbered(session)), machine))
                .thenCompose(refusal -> refusal.isEmpty()
                        ? step.get()
                        : CompletableFuture.completedStage(new Outcome.Refused(refusal.get())));
    }

    private static Outcome outcome(Event.Reply reply) {
        if (reply instanceof Event.RecordPut put) {
            return new Outcome.Written(put.version());
        }
        if (reply instanceof Event.RecordDeleted deleted) {
            return deleted.version() == 0 ? Plain.NO_RECORD : Plain.DONE;
        }
        if (reply instanceof Event.VersionMismatch mismatch) {
            return new Outcome.Mismatch(mismatch.version());
        }
        if (Engine.isRejected(reply, Rejection.WRONG_SECRET)) {
            return Plain.OTHER_WRITE;
        }
        return Engine.lacksSession(reply) ? Plain.UNANSWERED : new Outcome.Refused(reply);
    }

    private CompletableFuture<Outcome> call(Requester from, Function<Engine, CompletionStage<Outcome>> work) {
        CompletableFuture<Outcome> result = new CompletableFuture<>();
        loop.run(() -> Sequencer.pass(
                CompletableFuture.completedStage(new Engine(gate, from, loop)).thenCompose(work),
                result::complete,
                failure -> result.complete(Engine.unanswered(failure))));
        return patience.limit(result, Plain.UNANSWERED);
    }
}

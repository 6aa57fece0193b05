package io.claviger.mysql;

import io.claviger.IndeterminateException;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.UnavailableException;
import io.claviger.engine.Command;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Removes a claim from its row: a release, a withdrawal or a hand-off. In an outage it goes on after its caller has given up,
 * until the claim has expired by itself.
 */
final class RowRelease implements LaneMember {
    private final CompletableFuture<Boolean> result = new CompletableFuture<>();
    private final RowContext context;
    private final String name;
    private final RowSession session;
    private final boolean isUnused;
    private final Optional<Command.HandOff> handOff;
    private final Outage.Retries retries;
    private boolean wasHeldInLastStep;

    /** Whether a write without a response has released the grant, if it took effect. The row cannot show that afterwards. */
    private boolean wasPerhapsReleased;

    private volatile boolean isDone;

    private RowRelease(
            RowContext context, String name, RowSession session, boolean isUnused, Optional<Command.HandOff> handOff) {
        this.context = context;
        this.name = name;
        this.session = session;
        this.isUnused = isUnused;
        this.handOff = handOff;
        this.retries = context.outage().retries();
    }

    /** Releases or withdraws a claim. The result is whether it was a grant. */
    static CompletableFuture<Boolean> release(RowContext context, String name, RowSession session, boolean isUnused) {
        return new RowRelease(context, name, session, isUnused, Optional.empty()).start();
    }

    /** Parks a grant. The result is false if it was lost before. */
    static CompletableFuture<Boolean> handOff(
            RowContext context, String name, RowSession session, Command.HandOff command) {
        return new RowRelease(context, name, session, /* isUnused= */ false, Optional.of(command)).start();
    }

    private CompletableFuture<Boolean> start() {
        context.lanes().add(name, this);
        return result;
    }

    @Override
    public Kind kind() {
        return Kind.RELEASE;
    }

    /** A release starts no time, but a hand-off does. */
    @Override
    public boolean acceptsRead(long ageNanos) {
        return handOff.isEmpty();
    }

    @Override
    public boolean goesOnInPause(LockRow row) {
        return handOff.isEmpty();
    }

    @Override
    public Runnable advance(Step step) {
        LockRow row = step.row();
        // A caller that has given up never gets the ticket.
        if (handOff.isPresent() && !result.isDone()) {
            var unused = row.apply(handOff.get());
        }
        wasHeldInLastStep = session.end(step, isUnused);
        boolean hasSucceeded = handOff.map(
                        command -> row.claim(command.ticket()).isPresent())
                .orElse(wasHeldInLastStep || wasPerhapsReleased);
        return () -> {
            isDone = true;
            result.complete(hasSucceeded);
        };
    }

    @Override
    public void writeUnconfirmed() {
        wasPerhapsReleased |= wasHeldInLastStep;
    }

    @Override
    public void failed(Throwable cause) {
        isDone = !(cause instanceof UnavailableException) || !session.mayNeedEnd(isUnused);
        if (isDone || !retries.continuesAfter(cause)) {
            result.completeExceptionally(
                    context.lanes().isClosed()
                            ? new LeaseLostException(name, LossReason.CLIENT_CLOSED)
                            : new IndeterminateException("the lease on '" + name + "' was perhaps "
                                    + (handOff.isPresent() ? "handed off: " : "released: ") + cause.getMessage()));
        }
    }

    @Override
    public boolean isDone() {
        return isDone;
    }

    @Override
    public long nextStepNanos() {
        return 0;
    }
}

package io.claviger.server.metrics;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.server.sequencer.CommandAdmissionCheck;
import io.claviger.server.sequencer.CommandSequencer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Measures how long a sequencer takes to confirm a change: with a data directory, this is mostly the time of the disk.
 * It measures one command at a time, so that a busy server does not pay for it.
 */
public final class MeasuredSequencer implements CommandSequencer {
    private final CommandSequencer sequencer;
    private final TimeHistogram times;
    private final AtomicBoolean measuring = new AtomicBoolean();

    /** Creates a sequencer that delegates everything to another one. */
    public MeasuredSequencer(CommandSequencer sequencer, LockMetrics metrics) {
        this.sequencer = sequencer;
        this.times = metrics.confirmations;
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command) {
        return submit(command, CommandAdmissionCheck.ALL);
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command, CommandAdmissionCheck admission) {
        // The sequencer delays renewals on purpose.
        if (command instanceof Command.RenewSession || measuring.get() || !measuring.compareAndSet(false, true)) {
            return forward(command, admission);
        }
        long begin = System.nanoTime();
        CompletionStage<Event.Reply> reply = forward(command, admission);
        reply.whenComplete((event, failure) -> {
            if (failure == null) {
                times.record(System.nanoTime() - begin);
            }
            measuring.set(false);
        });
        return reply;
    }

    private CompletionStage<Event.Reply> forward(Command command, CommandAdmissionCheck admission) {
        return admission == CommandAdmissionCheck.ALL
                ? sequencer.submit(command)
                : sequencer.submit(command, admission);
    }

    @Override
    public void peek(Consumer<LockMachine> reader) {
        sequencer.peek(reader);
    }

    @Override
    public boolean isDiskFull() {
        return sequencer.isDiskFull();
    }

    @Override
    public long allowanceBytes() {
        return sequencer.allowanceBytes();
    }

    @Override
    public boolean hasRoomForReply(Command command) {
        return sequencer.hasRoomForReply(command);
    }

    @Override
    public void subscribe(long session, Consumer<Event.Notice> observer) {
        sequencer.subscribe(session, observer);
    }

    @Override
    public void unsubscribe(long session) {
        sequencer.unsubscribe(session);
    }

    @Override
    public <T> CompletionStage<T> query(Function<LockMachine, T> query) {
        return sequencer.query(query);
    }

    @Override
    public void keepSessions() {
        sequencer.keepSessions();
    }

    @Override
    public void close() {
        sequencer.close();
    }
}

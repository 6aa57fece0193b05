package io.claviger.server;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.server.sequencer.CommandSequencer;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/** Passes all calls on to another sequencer. Tests override what they disturb. */
public class ForwardingSequencer implements CommandSequencer {
    private final CommandSequencer inner;

    public ForwardingSequencer(CommandSequencer inner) {
        this.inner = inner;
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command) {
        return inner.submit(command);
    }

    @Override
    public void subscribe(long session, Consumer<Event.Notice> observer) {
        inner.subscribe(session, observer);
    }

    @Override
    public void unsubscribe(long session) {
        inner.unsubscribe(session);
    }

    @Override
    public <T> CompletionStage<T> query(Function<LockMachine, T> question) {
        return inner.query(question);
    }

    @Override
    public void close() {
        inner.close();
    }
}

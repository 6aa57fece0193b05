package io.claviger.client;

import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.durable.ReplicatedSequencer;
import io.claviger.test.VirtualTime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/** The real sequencer of a durable server, with a simulated log. */
final class DurableVirtualServer implements VirtualServer {
    private final SimulatedLog.Files files = new SimulatedLog.Files();
    private final VirtualTime time;
    private final Executor loop;
    private final List<Runnable> afterCommand = new ArrayList<>();
    private SimulatedLog log;
    private ReplicatedSequencer sequencer;
    private int restarts;

    DurableVirtualServer(VirtualTime time, Executor loop) {
        this.time = time;
        this.loop = loop;
        this.log = new SimulatedLog(files, time, loop);
        this.sequencer = start();
    }

    private ReplicatedSequencer start() {
        try {
            return LogRecovery.start(
                    loop,
                    () -> true,
                    time,
                    log,
                    Duration.ofMinutes(10),
                    broken -> {
                        throw new AssertionError("the server halts", broken);
                    },
                    EngineObserver.NONE);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Restarts the server. The answered commands must still be there, whether they come from the log or from a snapshot. */
    @Override
    public void restart() {
        restarts++;
        byte[] before = machine().snapshot();
        int answered = files.size();
        if (restarts % 3 == 0) {
            files.storeSnapshot(before);
        }
        log.kill(restarts % 2 == 0);
        log = new SimulatedLog(files, time, loop);
        sequencer = start();
        LockMachine recovered = machine();
        recovered.checkInvariants();
        if (files.size() == answered && !java.util.Arrays.equals(recovered.snapshot(), before)) {
            throw new AssertionError("S12: the state after a restart is another one");
        }
    }

    /** Returns the number of writes to the disk. */
    int writes() {
        return files.size();
    }

    @Override
    public void failOver() {
        files.shared = true;
        restart();
    }

    void fullDisk(boolean full) {
        log.setFull(full);
    }

    /** Sets the time that each write takes. */
    void slowDisk(Duration write) {
        log.setWriteNanos(write.toNanos());
    }

    @Override
    public void afterCommand(Runnable task) {
        afterCommand.add(task);
    }

    @Override
    public LockMachine machine() {
        return sequencer.query(machine -> machine).toCompletableFuture().join();
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command) {
        CompletionStage<Event.Reply> reply = sequencer.submit(command);
        reply.thenRun(() -> afterCommand.forEach(Runnable::run));
        return reply;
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
    public <T> CompletionStage<T> query(Function<LockMachine, T> question) {
        return sequencer.query(question);
    }

    @Override
    public void keepSessions() {
        sequencer.keepSessions();
    }

    @Override
    public void close() {}
}

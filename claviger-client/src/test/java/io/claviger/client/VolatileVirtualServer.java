package io.claviger.client;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.spi.TimeSource;
import io.claviger.test.VirtualTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The lock machine in virtual time, on the loop of a test. */
final class VolatileVirtualServer implements VirtualServer {
    /** The invariants are checked after each of the first 2,000 commands. Since this takes long, later only after one command in 500. */
    private static final long ALL_CHECKED = 2_000;

    private static final long ONE_IN = 500;

    private final VirtualTime time;
    private final Executor loop;
    private final Map<Long, Consumer<Event.Notice>> observers = new HashMap<>();
    private LockMachine machine;
    private long commands;

    /** The time that did not pass for this server, and since when its clock stands still. */
    private long downNanos;

    private OptionalLong downSince = OptionalLong.empty();

    private final List<Runnable> afterCommand = new ArrayList<>();

    private TimeSource.@Nullable Timer tick;

    VolatileVirtualServer(VirtualTime time, Executor loop) {
        this.time = time;
        this.loop = loop;
        this.machine = new LockMachine(1_000, 42);
    }

    /** Drops the whole state, as the restart of a volatile server does. */
    @Override
    public void restart() {
        machine = new LockMachine(machine.lastIndex() + 1_000_000, 42);
        observers.clear();
    }

    /** Stops the clock, as that of a durable server stands still while it is down, or lets it go on. */
    void stopClock(boolean stop) {
        downNanos = time.nanoTime() - nanoTime();
        downSince = stop ? OptionalLong.of(time.nanoTime()) : OptionalLong.empty();
        scheduleTick();
    }

    private long nanoTime() {
        return downSince.orElse(time.nanoTime()) - downNanos;
    }

    @Override
    public void afterCommand(Runnable task) {
        afterCommand.add(task);
    }

    @Override
    public LockMachine machine() {
        return machine;
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command) {
        List<Event> events = machine.apply(machine.lastIndex() + 1, nanoTime(), command);
        afterCommand.forEach(Runnable::run);
        if (++commands < ALL_CHECKED || commands % ONE_IN == 0) {
            machine.checkInvariants();
        }
        for (Event event : events.subList(1, events.size())) {
            // Sent later, as by a real server: the caller receives its answer before the notices.
            loop.execute(() -> tell((Event.Notice) event));
        }
        scheduleTick();
        return CompletableFuture.completedFuture((Event.Reply) events.get(0));
    }

    private void tell(Event.Notice notice) {
        Consumer<Event.Notice> observer = observers.get(notice.session());
        if (observer != null) {
            observer.accept(notice);
        }
    }

    private void scheduleTick() {
        if (tick != null) {
            tick.cancel();
        }
        long next = machine.nextTickNanos();
        tick = next == Long.MAX_VALUE || downSince.isPresent()
                ? null
                : time.schedule(() -> loop.execute(() -> submit(new Command.Tick())), next - nanoTime());
    }

    @Override
    public void subscribe(long session, Consumer<Event.Notice> observer) {
        observers.put(session, observer);
    }

    @Override
    public void unsubscribe(long session) {
        observers.remove(session);
    }

    @Override
    public <T> CompletionStage<T> query(Function<LockMachine, T> question) {
        // As in the real server: claims that have expired by now are removed first, and the remaining times count from
        // now.
        submit(new Command.Tick());
        return CompletableFuture.completedFuture(question.apply(machine));
    }

    @Override
    public void close() {}
}

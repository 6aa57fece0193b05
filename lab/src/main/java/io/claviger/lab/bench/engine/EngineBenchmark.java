package io.claviger.lab.bench.engine;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.lab.bench.text.TextLoad;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures how many commands a second the lock machine handles on one core. Each JMH operation is one command. The commands are created
 * within the measured time, because a server has to create them too.
 */
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
@State(Scope.Thread)
public class EngineBenchmark {
    /** About the default number of names of {@link TextLoad}. It is a power of two, so choosing a name costs almost nothing. */
    private static final int NAMES = 1 << 20;

    private static final int QUEUE = 10_000;
    private static final long SESSION = 1;
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** The machine time between two commands, as on a server with a million commands a second. */
    private static final long STEP_NANOS = 1_000;

    private final Origin origin = Origin.unnumbered(SESSION);
    private final String[] names = new String[NAMES];
    private LockMachine machine = new LockMachine(0, 0);
    private long nowNanos;
    private long nextKey;
    private int nextName;
    private OwnerKey held = new OwnerKey(0, 0);
    private OwnerKey[] waiting = {};
    private int nextWaiter;

    /** Creates the machine, a session and the names. */
    @Setup
    public void open() {
        machine = new LockMachine(0, System.nanoTime());
        for (int i = 0; i < NAMES; i++) {
            // With an odd stride, every name is visited once before any is repeated, and not in the order of
            // allocation.
            names[(int) (i * 0x9E3779B1L & NAMES - 1)] = "job-" + i;
        }
        apply(new Command.OpenSession(SESSION, SessionKind.CONNECTION, 0, newKey(), "bench"));
    }

    /** Acquires and releases different names, without a lease. */
    @Benchmark
    @OperationsPerInvocation(2)
    public List<Event> cycleOfDistinctNames() {
        return cycle(0);
    }

    /** Acquires and releases different names, with a lease. */
    @Benchmark
    @OperationsPerInvocation(2)
    public List<Event> cycleWithLease() {
        return cycle(LEASE_NANOS);
    }

    /** Acquires different names with a lease of 100 ms, while earlier leases expire. Up to a hundred thousand are held at a time. */
    @Benchmark
    public List<Event> leasesThatRunOut() {
        return apply(acquire(newKey(), nextName(), TimeUnit.MILLISECONDS.toNanos(100)));
    }

    /** Passes one contended lock along a queue. Each release grants the lock to the next waiter, and each acquire adds a waiter. */
    @Benchmark
    @OperationsPerInvocation(2)
    public List<Event> handOnContendedName(ShortQueue queue) {
        queue.fill(this);
        OwnerKey key = newKey();
        apply(acquire(key, "contended", 0));
        OwnerKey holder = queue.keys[queue.next];
        queue.keys[queue.next] = key;
        queue.next = (queue.next + 1) % queue.keys.length;
        return apply(new Command.Release(origin, holder));
    }

    /** Withdraws a waiter from any position in a queue of ten thousand, and adds a new one. */
    @Benchmark
    @OperationsPerInvocation(2)
    public List<Event> withdrawInLongQueue() {
        if (waiting.length == 0) {
            waiting = queue("crowded", QUEUE);
        }
        // 7919 is prime, so the selected positions spread over the whole queue.
        nextWaiter = (nextWaiter + 7919) % QUEUE;
        apply(new Command.Withdraw(origin, waiting[nextWaiter]));
        OwnerKey key = newKey();
        waiting[nextWaiter] = key;
        return apply(acquire(key, "crowded", 0));
    }

    /** Renews one of ten thousand leases. */
    @Benchmark
    public List<Event> renew() {
        if (waiting.length == 0) {
            waiting = new OwnerKey[QUEUE];
            for (int i = 0; i < QUEUE; i++) {
                waiting[i] = newKey();
                apply(acquire(waiting[i], names[i], LEASE_NANOS));
            }
        }
        nextWaiter = (nextWaiter + 7919) % QUEUE;
        return apply(new Command.Renew(origin, waiting[nextWaiter], 0));
    }

    private List<Event> cycle(long leaseNanos) {
        OwnerKey key = newKey();
        apply(acquire(key, nextName(), leaseNanos));
        return apply(new Command.Release(origin, key));
    }

    /** Acquires a lock that is never released, and adds waiters behind it. */
    private OwnerKey[] queue(String name, int length) {
        held = newKey();
        apply(acquire(held, name, 0));
        OwnerKey[] keys = new OwnerKey[length];
        for (int i = 0; i < length; i++) {
            keys[i] = newKey();
            apply(acquire(keys[i], name, 0));
        }
        return keys;
    }

    private Command.Acquire acquire(OwnerKey key, String name, long leaseNanos) {
        return new Command.Acquire(origin, name, key, 1, 1, leaseNanos, Command.Waiting.QUEUE);
    }

    private List<Event> apply(Command command) {
        nowNanos += STEP_NANOS;
        return machine.apply(machine.lastIndex() + 1, nowNanos, command);
    }

    private String nextName() {
        nextName = nextName + 1 & NAMES - 1;
        return names[nextName];
    }

    private OwnerKey newKey() {
        nextKey++;
        // Mixes the bits, because real keys are random. Consecutive keys would make the hash tables look too fast.
        return new OwnerKey(nextKey * 0x9E3779B97F4A7C15L, nextKey);
    }

    /** A lock with one holder and nine waiters. The holder's key is at {@code next}. */
    @State(Scope.Thread)
    public static class ShortQueue {
        private OwnerKey[] keys = {};
        private int next;

        private void fill(EngineBenchmark benchmark) {
            if (keys.length > 0) {
                return;
            }
            keys = new OwnerKey[10];
            for (int i = 0; i < keys.length; i++) {
                keys[i] = benchmark.newKey();
                benchmark.apply(benchmark.acquire(keys[i], "contended", 0));
            }
        }
    }
}

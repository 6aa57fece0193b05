package io.claviger.dynamodb.locks;

import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.engine.Command;
import io.claviger.fixtures.RefusalChecker;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.HistoryChecker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Clients that are slow, paused or crashed, on an unreliable network with one table. It checks the rules from the view of all clients. */
public final class LockSimulation {
    static final Duration LEASE = Duration.ofSeconds(2);
    private static final int CLIENTS = 3;
    private static final double SKEW = 0.004;

    /** Less than the time after which a table deletes released items. In production that is 30 days. */
    private static final long WALL_SKEW_MILLIS = 2_000;

    static final Duration MINIMUM = Duration.ofSeconds(10);

    /**
     * The shortest time for which a minimum time must be seen. It is reduced by the difference of two clocks, and by
     * the time until the answer to the grant arrives.
     */
    private static final Duration MINIMUM_SEEN =
            MINIMUM.minusMillis(2 * WALL_SKEW_MILLIS).minus(LEASE.dividedBy(2));

    /** How long after its end a lease may be respected: the 10 s of L3, and the error of the date in a response. */
    private static final long RESPECTED_MILLIS = 13_000;

    final VirtualTime time = new VirtualTime();
    final InMemoryItemStore items;
    private final HistoryChecker history = new HistoryChecker();
    private final List<Held> held = new ArrayList<>();
    private final List<Lasting> lasting = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    final RefusalChecker refusals = new RefusalChecker(violations::add);
    private final Function<TimeSource, LockItemLayout> layout;
    private final List<Name> names;
    final List<Client> clients = new ArrayList<>();
    private final List<UnreliableLockTable> tables = new ArrayList<>();
    private final Set<Long> revokedTokens = new HashSet<>();
    private int opened;
    private int requests;
    int grants;

    /** A name with its number of permits. */
    record Name(String text, int capacity) {}

    /** Permits with a minimum time, and the time until which no other client may be granted them. */
    private record Lasting(Name name, int permits, long untilNanos) {}

    /** A lease that a client was granted and has not released. */
    private static final class Held {
        final Client client;
        final Name name;
        final int permits;
        final Lease lease;
        boolean told;
        boolean over;

        /** The end of the last known validity. A revoked holder may work until then. */
        long validUntilNanos;

        boolean revoked;

        Held(Client client, Name name, int permits, Lease lease) {
            this.client = client;
            this.name = name;
            this.permits = permits;
            this.lease = lease;
            lease.onLost(reason -> {
                told = true;
                revoked = reason == LossReason.REVOKED;
            });
        }
    }

    /** A client process. */
    final class Client {
        final SameThreadEventLoop loop = new SameThreadEventLoop();
        final UnreliableLockTable table = new UnreliableLockTable(items, time);
        final DynamoBackend backend;
        final List<CompletableFuture<Optional<Lease>>> waiting = new ArrayList<>();

        /** The name of each waiter, and of each release or hand-off that is not confirmed yet. */
        final List<Name> pending = new ArrayList<>();

        boolean dead;

        Client(long salt) {
            int number = opened++;
            tables.add(table);
            SkewedTime clock = new SkewedTime(
                    new ProcessTime(time, loop),
                    1 + SKEW * (number % 3 - 1),
                    number * 1_000_000_007L,
                    WALL_SKEW_MILLIS * (number % 3 - 1));
            DynamoSettings settings = new DynamoSettings("client-" + number, LEASE.toNanos(), 5, Runnable::run);
            backend = new DynamoBackend(
                    settings, table, layout.apply(clock), clock, loop, new SeededRandom(salt + number));
            // A real client also gets DynamoDB's time when it describes the table.
            backend.serviceClock().addSample(items.dateMillis(), SendTime.now(clock));
        }

        <T> CompletableFuture<T> track(Name name, CompletableFuture<T> call) {
            pending.add(name);
            return call.whenComplete((result, failure) -> pending.remove(name));
        }

        int staleReads() {
            return table.happened.getOrDefault(UnreliableLockTable.Fate.STALE, 0);
        }
    }

    /** The timers of a process that can be paused. */
    private record ProcessTime(TimeSource real, SameThreadEventLoop loop) implements TimeSource {
        @Override
        public long nanoTime() {
            return real.nanoTime();
        }

        @Override
        public long wallMillis() {
            return real.wallMillis();
        }

        @Override
        public Timer schedule(Runnable task, long delayNanos) {
            return real.schedule(() -> loop.ring(task), delayNanos);
        }
    }

    LockSimulation(Function<TimeSource, LockItemLayout> layout, List<Name> names, long salt) {
        time.suspend(Duration.ofDays(20_454));
        this.layout = layout;
        this.items = layout.apply(time) instanceof DynalockItemLayout
                ? new InMemoryItemStore(DynalockRecord.ID)
                : new InMemoryItemStore();
        items.datedBy(time);
        items.afterWrite(refusals::stateChanged);
        this.names = names;
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(new Client(salt));
        }
    }

    /** Reports how often each fate of a request has occurred. */
    void tellAccidents(BiConsumer<UnreliableLockTable.Fate, Integer> told) {
        tables.forEach(table -> table.happened.forEach(told));
    }

    Name name(int number) {
        return names.get(number % names.size());
    }

    // ------------------------------------------------------------------------------------------ steps of the clients

    void ask(Client client, Name name, int permits, Duration limit, LockOptions options) {
        long asked = time.nanoTime();
        Optional<Duration> wait = limit.isNegative() ? Optional.empty() : Optional.of(limit);
        AcquireRequest request = new AcquireRequest(
                name.text(), permits, name.capacity(), options.withActor("request-" + requests++), wait);
        int staleReads = client.staleReads();
        // A paused client has yet to release the leases that it has lost.
        boolean isBehindOwnCall = client.pending.contains(name) || client.loop.isFrozen();
        CompletableFuture<Optional<Lease>> outcome = client.backend.acquire(request);
        client.waiting.add(outcome);
        BooleanSupplier endsBeforeResponse =
                () -> !request.isTry() && (client.loop.isFrozen() || (outcome.isDone() && client.table.isBusy()));
        // DynamoDB itself never gives a stale response to a consistent read.
        refusals.watch(
                request,
                outcome,
                () -> isBehindOwnCall
                        || isTaken(request)
                        || endsBeforeResponse.getAsBoolean()
                        || client.staleReads() > staleReads);
        if (!request.isTry()) {
            client.track(name, outcome);
        }
        outcome.thenAccept(lease -> lease.ifPresent(granted -> {
            checkMinimumTimes(name, permits);
            if (options.atLeast().isPresent()
                    && !revokedTokens.contains(granted.token().value())) {
                lasting.add(new Lasting(name, permits, time.nanoTime() + MINIMUM_SEEN.toNanos()));
            }
            granted(client, name, permits, granted, asked);
        }));
    }

    /** Returns whether revoked grants and those of other requests leave too few permits. */
    private boolean isTaken(AcquireRequest request) {
        long taken = layout.apply(time).view(items.peek(request.name())).grants().stream()
                .filter(grant -> grant.isRevoked()
                        || !grant.actor().equals(request.options().actor().orElseThrow()))
                .filter(this::counts)
                .mapToLong(StoredGrant::permits)
                .sum();
        return taken + request.permits() > request.capacity();
    }

    private boolean counts(StoredGrant grant) {
        if (time.wallMillis() <= grant.takenUntilMillis() + WALL_SKEW_MILLIS) {
            return true;
        }
        boolean mayRecordSuccess = layout.apply(time) instanceof DynalockItemLayout
                && !grant.label().isEmpty();
        return grant.leaseNanos() > 0
                && (mayRecordSuccess || time.wallMillis() <= grant.leaseEndsMillis() + RESPECTED_MILLIS);
    }

    private void checkMinimumTimes(Name name, int permits) {
        lasting.removeIf(grant -> time.nanoTime() >= grant.untilNanos);
        long taken = lasting.stream()
                .filter(grant -> grant.name.equals(name))
                .mapToLong(Lasting::permits)
                .sum();
        if (taken + permits > name.capacity()) {
            violations.add("S15: " + name + " granted before a minimum time had passed");
        }
    }

    private void granted(Client client, Name name, int permits, Lease lease, long asked) {
        grants++;
        long now = time.nanoTime();
        for (Held other : held) {
            boolean runs = !other.client.loop.isFrozen() && !other.client.dead;
            if (other.name.equals(name) && name.capacity() == 1 && !other.over && runs && !other.told) {
                violations.add("S7: " + name + " granted before its holder was told of the loss");
            }
        }
        held.add(new Held(client, name, permits, lease));
        history.add(new HistoryChecker.Grant(
                name.text(), permits, name.capacity(), lease.token().value(), asked, now, now, now));
        check();
    }

    void cancel(Client client) {
        client.waiting.stream()
                .filter(outcome -> !outcome.isDone())
                .findFirst()
                .ifPresent(outcome -> outcome.cancel(true));
    }

    void release(Client client) {
        first(client).ifPresent(mine -> {
            mine.over = true;
            client.track(mine.name, mine.lease.releaseAsync());
        });
    }

    void renew(Client client) {
        first(client).ifPresent(mine -> mine.lease.renewAsync());
    }

    /** Hands the oldest lease of a client off to another client. */
    void handOver(Client from, Client to) {
        first(from).ifPresent(mine -> {
            mine.over = true;
            from.track(mine.name, mine.lease.handOffAsync(LEASE)).thenAccept(text -> {
                long asked = time.nanoTime();
                to.backend.adopt(text).thenAccept(lease -> granted(to, mine.name, mine.permits, lease, asked));
            });
        });
    }

    /** Revokes all grants of a name, which also ends their minimum times. */
    void revoke(Client administrator, Name name) {
        lasting.removeIf(grant -> grant.name.equals(name));
        NativeLockAdmin admin = new NativeLockAdmin(administrator.backend);
        for (StoredGrant grant :
                layout.apply(time).view(items.peek(name.text())).grants()) {
            revokedTokens.add(grant.token());
            admin.revoke(name.text(), grant.token(), Command.Urgency.WHEN_SAFE);
        }
    }

    private boolean mayWork(Held mine) {
        if (mine.lease.isValid()) {
            mine.validUntilNanos = time.nanoTime() + mine.lease.validity().toNanos();
            return true;
        }
        return mine.revoked && !mine.over && time.nanoTime() < mine.validUntilNanos;
    }

    private Optional<Held> first(Client client) {
        return held.stream().filter(mine -> mine.client == client && !mine.over).findFirst();
    }

    void freeze(Client client, boolean freeze) {
        if (!client.dead) {
            client.loop.freeze(freeze);
            refusals.stateChanged();
        }
    }

    /** Kills a client process and starts a new one in its place. Requests that the old one has sent still arrive. */
    void crash(int number, long salt) {
        Client client = clients.get(number);
        client.loop.freeze(true);
        client.dead = true;
        clients.set(number, new Client(salt));
    }

    void pass(Duration by) {
        time.advance(by);
        check();
    }

    // ------------------------------------------------------------------------------------------ checks

    /** Checks that the valid leases of a name never have more permits than the name. */
    private void check() {
        for (Name name : names) {
            long valid = held.stream()
                    .filter(mine -> mine.name.equals(name) && mayWork(mine))
                    .mapToLong(mine -> mine.permits)
                    .sum();
            if (valid > name.capacity()) {
                violations.add("S1: " + valid + " permits of " + name + " are held");
            }
        }
        held.removeIf(mine -> mine.over || (mine.told && !mayWork(mine)));
    }

    void releaseAll() {
        held.forEach(mine -> {
            if (!mine.client.dead) {
                mine.over = true;
                mine.client.track(mine.name, mine.lease.releaseAsync());
            }
        });
    }

    /** Kills a process that holds all names. Later the first try of a new process must be granted each of them. */
    private Client killAndTry(Client holder) {
        holder.loop.freeze(true);
        holder.dead = true;
        pass(LEASE.plusMillis(DynamoClockEstimator.MARGIN_MILLIS + 6_000));
        Client single = new Client(1_099);
        for (Name name : names) {
            ask(single, name, name.capacity(), Duration.ZERO, LockOptions.DEFAULT);
        }
        pass(LEASE);
        if (!single.waiting.stream()
                .allMatch(outcome -> outcome.isDone() && outcome.join().isPresent())) {
            violations.add("L3: a single try does not take over from a crashed holder");
        }
        return single;
    }

    /** Ends all failures and releases all locks. Then each name must be free for a new client, and no rule may have been broken. */
    void judge() {
        clients.forEach(client -> {
            freeze(client, false);
            client.table.rough(0, 1);
            client.waiting.forEach(outcome -> outcome.cancel(true));
        });
        releaseAll();
        // Lets the last hand-offs be adopted.
        pass(Duration.ofSeconds(5));
        releaseAll();
        // Lets late writes arrive, and grants without a holder expire.
        pass(Duration.ofSeconds(15));
        Client fresh = new Client(99);
        List<CompletableFuture<Optional<Lease>>> last = new ArrayList<>();
        for (Name name : names) {
            ask(fresh, name, name.capacity(), Duration.ofSeconds(10), LockOptions.DEFAULT);
            last.add(fresh.waiting.get(fresh.waiting.size() - 1));
        }
        pass(LEASE.multipliedBy(2));
        for (int i = 0; i < names.size(); i++) {
            if (!last.get(i).isDone() || last.get(i).join().isEmpty()) {
                violations.add("L3: " + names.get(i) + " is never free again: "
                        + items.peek(names.get(i).text()));
            }
        }
        Client single = killAndTry(fresh);
        // On the loop, close() does not wait.
        single.loop.execute(single.backend::close);
        clients.forEach(client -> client.loop.execute(client.backend::close));
        pass(LEASE);
        violations.addAll(items.violations());
        violations.addAll(history.violations());
        List<Client> all = new ArrayList<>(clients);
        all.addAll(List.of(fresh, single));
        all.forEach(client -> client.loop.check());
        if (!violations.isEmpty()) {
            throw new AssertionError(String.join("\n", violations));
        }
    }
}

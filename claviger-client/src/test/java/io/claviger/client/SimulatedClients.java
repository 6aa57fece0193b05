package io.claviger.client;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.ServerAddress;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.VirtualNetwork.VirtualClient;
import io.claviger.engine.LockMachine;
import io.claviger.engine.LockView;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.RefusalChecker;
import io.claviger.kv.Value;
import io.claviger.spi.AcquireRequest;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.HistoryChecker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Three clients of a server in virtual time, and the checks of their grants. Everything runs in the calling thread. */
final class SimulatedClients {
    static final Duration LEASE = Duration.ofMillis(1_500);
    private static final Duration TTL = Duration.ofSeconds(4);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);
    private static final int CLIENTS = 3;

    /** The first client knows only the first node, the second one two nodes, and the third one all. */
    private static final List<ServerAddress> NODES =
            List.of(new ServerAddress("a", 1), new ServerAddress("b", 1), new ServerAddress("c", 1));

    /** After this time, every client has a session again, and has withdrawn the requests that it gave up. */
    private static final Duration RECONNECTED = Duration.ofMillis(1_500);

    /** Less than the safety margin of any validity, so that all timers run in time. */
    private static final Duration SLICE = Duration.ofMillis(25);

    final VirtualNetwork network;
    final SimulatedWatchers watchers;
    final List<Client> clients = new ArrayList<>();
    private final HistoryChecker history = new HistoryChecker();
    private final List<Held> held = new ArrayList<>();
    private final Map<String, CompletableFuture<?>> writes = new LinkedHashMap<>();
    private final List<String> violations = new ArrayList<>();
    final RefusalChecker refusals = new RefusalChecker(violations::add);
    private int requests;

    /** A lock name and its number of permits. */
    record Name(String text, int capacity) {}

    /** A client process. */
    static final class Client {
        final VirtualClient wire;
        final List<CompletableFuture<Optional<Lease>>> requests = new ArrayList<>();
        private boolean frozen;
        private boolean lost;

        Client(VirtualClient wire) {
            this.wire = wire;
        }

        void freeze(boolean freeze) {
            frozen = freeze;
            wire.freeze(freeze);
        }

        void lose(boolean toServer, boolean toClient) {
            lost = true;
            wire.lose(toServer, toClient);
        }

        void heal() {
            wire.refuse(false);
            wire.lose(false, false);
            wire.holdUp(false, false);
            freeze(false);
            if (lost) {
                // The connection is dead. It is cut here, because the client would take too long to notice.
                lost = false;
                wire.cut();
            }
        }
    }

    /** A grant that its client has not released yet. */
    private static final class Held {
        final Client client;
        final Name name;
        final int permits;
        final Lease lease;
        boolean told;
        boolean over;

        Held(Client client, Name name, int permits, Lease lease) {
            this.client = client;
            this.name = name;
            this.permits = permits;
            this.lease = lease;
            lease.onLost(reason -> told = true);
        }
    }

    SimulatedClients(BiFunction<VirtualTime, Executor, VirtualServer> server) {
        network = new VirtualNetwork(new ArrayDeque<>(), server);
        watchers = new SimulatedWatchers(network.server, violations::add);
        network.server.afterCommand(refusals::stateChanged);
        for (int i = 0; i < CLIENTS; i++) {
            VirtualClient wire = network.unopened(RemoteConfig.builder()
                    .servers(NODES.subList(0, i + 1))
                    .sessionTtl(TTL)
                    .eagerSend(i % 2 == 1)
                    .connectTimeout(CONNECT_TIMEOUT)
                    .label("client " + i));
            wire.backend.open();
            clients.add(new Client(wire));
        }
        network.settle();
    }

    // ------------------------------------------------------------------------------------------ actions of the clients

    /** Requests permits. Without a limit, the request waits for ever. */
    void ask(Client client, Name name, int permits, Optional<Duration> limit, LockOptions options) {
        client.wire.execute(() -> {
            long asked = network.time.nanoTime();
            AcquireRequest wanted = new AcquireRequest(
                    name.text(), permits, name.capacity(), options.withActor("request " + requests++), limit);
            CompletableFuture<Optional<Lease>> request = client.wire.backend.acquire(wanted);
            refusals.watch(wanted, request, () -> isTaken(wanted));
            client.requests.add(request);
            request.thenAccept(granted -> granted.ifPresent(lease -> granted(client, name, permits, lease, asked)));
        });
    }

    /** Gives a client a new connection whose first command takes a while, so that its server counts as distant. */
    void measureDistance(Client client) {
        client.wire.cut();
        pass(SLICE.multipliedBy(4));
        client.wire.holdUp(true);
        put(client);
        pass(SLICE);
        client.wire.holdUp(false);
        network.settle();
    }

    /** Writes a record with a new key. */
    void put(Client client) {
        client.wire.execute(() -> {
            String key = "record " + writes.size();
            writes.put(key, client.wire.locks.keyValues().putAsync(key, Value.text("value")));
        });
    }

    void cancel(Client client) {
        client.wire.execute(() -> client.requests.stream()
                .filter(request -> !request.isDone())
                .findFirst()
                .ifPresent(request -> request.cancel(true)));
    }

    void release(Name name) {
        byHolder(name, this::release);
    }

    private void release(Held mine) {
        mine.over = true;
        mine.lease.releaseAsync();
    }

    void renew(Name name) {
        byHolder(name, mine -> mine.lease.renewAsync());
    }

    void handOver(Name name, Client to) {
        byHolder(name, mine -> {
            mine.over = true;
            mine.lease
                    .handOffAsync(LEASE)
                    .thenAccept(text -> to.wire.execute(() -> {
                        long asked = network.time.nanoTime();
                        to.wire.backend.adopt(text).thenAccept(lease -> granted(to, name, mine.permits, lease, asked));
                    }));
        });
    }

    /** Runs a task for the oldest holder of a name, as soon as its process runs. */
    private void byHolder(Name name, Consumer<Held> task) {
        held.stream()
                .filter(mine -> mine.name.equals(name) && !mine.over)
                .findFirst()
                .ifPresent(mine -> mine.client.wire.execute(() -> task.accept(mine)));
    }

    /**
     * Ends all faults. Soon after, the client must know each claim in its newest session. Grants with a lease are exempt, because a client
     * gives them up a little earlier than the server.
     */
    void heal() {
        slowDisk(Duration.ZERO);
        network.fullDisk(false);
        network.fullMemory(false);
        network.connectionLimit(false);
        NODES.forEach(node -> network.freezeNode(node, false));
        clients.forEach(Client::heal);
        pass(RECONNECTED);
        Map<String, Long> sessions = new HashMap<>();
        network.server
                .machine()
                .sessions()
                .forEach(session -> sessions.merge(session.label(), session.id(), Math::max));
        Set<OwnerKey> known = new HashSet<>();
        clients.forEach(client -> known.addAll(client.wire.backend.claims().keys()));
        for (LockView lock : network.server.machine().locks("", "", 10, 100)) {
            Stream.concat(lock.holders().stream(), lock.waiters().stream())
                    .filter(claim -> claim.token() == 0 || claim.leaseLeftNanos() == Long.MAX_VALUE)
                    .filter(claim -> sessions.containsValue(claim.session()) && !known.contains(claim.key()))
                    .forEach(claim -> violations.add("L5, S9: no client knows of " + claim + " of " + lock.name()));
        }
    }

    /** Sets the time that each write of a durable server takes. */
    void slowDisk(Duration write) {
        if (network.server instanceof DurableVirtualServer durable) {
            network.onLoop(() -> durable.slowDisk(write));
        }
    }

    /** Freezes a node. If it was the leader of a durable cluster, another node takes over. */
    void freezeNode(int node, boolean leader) {
        network.freezeNode(NODES.get(node), true);
        if (leader && network.server instanceof DurableVirtualServer) {
            network.failOver(NODES.get(node));
        }
    }

    /** Kills a durable server and starts it again. */
    void restart() {
        if (network.server instanceof DurableVirtualServer) {
            network.restart();
        }
    }

    void pass(Duration by) {
        network.settle();
        for (Duration left = by; !left.isZero(); left = left.minus(SLICE)) {
            if (left.compareTo(SLICE) < 0) {
                left = SLICE;
            }
            network.time.advance(SLICE);
            network.settle();
            check();
        }
    }

    // ------------------------------------------------------------------------------------------ checks

    /** Returns whether other requests wait, or leave too few permits. The actor shows which claims are the request's own. */
    private boolean isTaken(AcquireRequest request) {
        Predicate<LockView.ClaimView> isOther =
                claim -> !claim.actor().equals(request.options().actor().orElseThrow());
        return network.server
                .machine()
                .lock(request.name(), 100)
                .filter(lock -> lock.waiters().stream().anyMatch(isOther)
                        || lock.holders().stream()
                                        .filter(isOther)
                                        .mapToLong(LockView.ClaimView::permits)
                                        .sum()
                                > lock.capacity() - request.permits())
                .isPresent();
    }

    private void granted(Client client, Name name, int permits, Lease lease, long asked) {
        long untold = permits;
        for (Held other : held) {
            if (other.name.equals(name) && !other.over && !other.told && !other.client.frozen) {
                untold += other.permits;
            }
        }
        if (untold > name.capacity()) {
            violations.add("S7: " + name + " was granted before its holder was told of the loss");
        }
        held.add(new Held(client, name, permits, lease));
        long now = network.time.nanoTime();
        history.add(new HistoryChecker.Grant(
                name.text(), permits, name.capacity(), lease.token().value(), asked, now, now, now));
        check();
    }

    /** Checks that valid leases never have more permits than the capacity. */
    private void check() {
        for (Held one : held) {
            long valid = held.stream()
                    .filter(each -> each.name.equals(one.name) && !each.over && each.lease.isValid())
                    .mapToLong(each -> each.permits)
                    .sum();
            if (valid > one.name.capacity()) {
                violations.add("S1: " + valid + " permits of " + one.name + " are held");
            }
        }
        held.removeIf(mine -> mine.over || mine.told);
    }

    /** Ends all requests and faults. Then the server must have only claims that a client knows, and in the end no claims. */
    void judge() {
        clients.forEach(client -> {
            client.wire.execute(() -> client.requests.forEach(request -> request.cancel(true)));
        });
        heal();
        held.forEach(mine -> mine.client.wire.execute(() -> release(mine)));
        // Meanwhile, sessions that their clients gave up expire.
        pass(TTL);
        checkClientsWork();
        watchers.judge();
        LockMachine machine = network.server.machine();
        writes.forEach(
                (key, write) -> checkWrite(key, write, machine.record(key).isPresent()));
        if (machine.claimCount() > 0) {
            violations.add("L3: everything was released, but the server has " + machine.locks("", "", 10, 10));
        }
        clients.forEach(client -> {
            if (!client.wire.backend.claims().keys().isEmpty()) {
                violations.add("a client remembers what has ended");
            }
            client.wire.execute(client.wire.locks::close);
        });
        network.settle();
        violations.addAll(history.violations());
        if (!violations.isEmpty()) {
            throw new AssertionError(String.join("\n", violations));
        }
    }

    private void checkClientsWork() {
        for (Client client : clients) {
            CompletableFuture<Lease> asked =
                    client.wire.locks.lock("afterwards").acquireAsync();
            pass(SLICE);
            if (asked.isDone() && !asked.isCompletedExceptionally()) {
                asked.join().releaseAsync();
                pass(SLICE);
            } else {
                violations.add("L9: a client does not work after the faults have ended: " + asked);
            }
        }
    }

    private void checkWrite(String key, CompletableFuture<?> write, boolean stored) {
        boolean right = write.handle((done, failure) -> failure == null
                        ? stored
                        : !stored || UserCallbacks.cause(failure) instanceof IndeterminateException)
                .getNow(false);
        if (!right) {
            violations.add("K4: the write of '" + key + "' ended as " + write + ", and stored is " + stored);
        }
    }

    int grants() {
        return history.size();
    }
}

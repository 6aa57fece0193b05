package io.claviger.server;

import io.claviger.ServerAddress;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.cluster.ClusterNode;
import io.claviger.server.cluster.relay.Relay;
import io.claviger.server.history.History;
import io.claviger.server.history.SharedHistory;
import io.claviger.server.net.Front;
import io.claviger.server.net.Transport;
import io.claviger.server.security.Guard;
import io.claviger.server.sequencer.OutageSequencer;
import io.claviger.server.sequencer.Sequencer;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The service of a node of a cluster. While this node leads, its fronts answer the clients. Otherwise, a {@link Relay}
 * in the place of each front passes the clients on to the leader. Both listen on the same addresses, one after the
 * other. Without a leader, the relays pass the clients on to {@link OutageFronts}.
 */
final class ClusterService implements Service, ClusterNode.Roles {
    private static final long STEP_MILLIS = 500;

    /** The name under which {@link #ports} has the key for relays. */
    private static final String KEY = "key";

    private final ClusterConfig cluster;
    private final Guard guard;
    private final EventLoopGroup loops;
    private final EventExecutor machineLoop;
    private final Runnable shutdown;
    private final History history;
    private final Consumer<Throwable> halt;
    private final String key;
    private final OutageFronts outage;
    private ServerConfig config;
    private @Nullable ClusterNode node;
    private volatile @Nullable Fronts leading;
    private List<Relay> relays = List.of();
    private volatile List<Front> current = List.of();
    private boolean closed;

    /**
     * Creates the service, which does nothing yet.
     *
     * @param machineLoop the engine's thread
     * @param shutdown stops the server. Runs when a client requests a shutdown and may do so
     * @param halt ends the process. Called when the disk or the engine has failed
     */
    ClusterService(
            ServerConfig config,
            ClusterConfig cluster,
            Guard guard,
            EventLoopGroup loops,
            EventExecutor machineLoop,
            Runnable shutdown,
            History history,
            Consumer<Throwable> halt) {
        this.config = config;
        this.cluster = cluster;
        this.guard = guard;
        this.loops = loops;
        this.machineLoop = machineLoop;
        this.shutdown = shutdown;
        this.history = history;
        this.halt = halt;
        this.key = guard.acceptRelays().key();
        this.outage = new OutageFronts(this::outageFronts, key);
    }

    private Fronts outageFronts() {
        ClusterNode member;
        ServerConfig free;
        synchronized (this) {
            member = Objects.requireNonNull(node, "this node has not started");
            free = config.withPorts(freePort(config.text()), freePort(config.grpc()), freePort(config.http()));
        }
        member.control().refresh().toCompletableFuture().join();
        return new Fronts(
                free,
                guard,
                loops,
                machineLoop,
                new OutageSequencer(member::outage),
                shutdown,
                history,
                member.control());
    }

    private static int freePort(ListenAddress front) {
        return front.isOpen() ? 0 : ServerConfig.OFF;
    }

    @Override
    public synchronized void open() throws ServerStartException {
        openRelays();
        // If a port was free to choose, the fronts must use the same one later.
        config = config.withPorts(port("text"), port("gRPC"), port("HTTP"));
        // The list of open fronts is incomplete while a new leader opens them, but other nodes ask just then.
        String ports = ports();
        try {
            node = new ClusterNode(
                    cluster,
                    config.dataDirectory().orElseThrow(),
                    () -> ports,
                    config.ldlm().leaseAfterRestart(),
                    machineLoop,
                    history,
                    this,
                    halt);
        } catch (IOException unusable) {
            throw ServerStartException.dataUnusable(unusable);
        }
    }

    private void openRelays() throws ServerStartException {
        List<Relay> opened = new ArrayList<>();
        relays = opened;
        current = List.copyOf(opened);
        for (Map.Entry<String, ListenAddress> front : addresses().entrySet()) {
            if (front.getValue().isOpen()) {
                Fronts.listen(
                        front.getKey(),
                        front.getValue(),
                        address -> opened.add(
                                new Relay(front.getKey(), guard, Transport.bootstrap(loops), address, outage)));
            }
        }
        current = List.copyOf(opened);
    }

    private Map<String, ListenAddress> addresses() {
        return Map.of("text", config.text(), "gRPC", config.grpc(), "HTTP", config.http());
    }

    private int port(String front) {
        return current.stream()
                .filter(open -> open.name().equals(front))
                .findFirst()
                .map(open -> open.address().getPort())
                .orElse(ServerConfig.OFF);
    }

    /** Returns this node's addresses for clients, in the form that {@link #follow} reads. */
    private String ports() {
        String host = cluster.address().host();
        return current.stream()
                .map(front -> front.name() + "="
                        + (front.address().getAddress().isAnyLocalAddress()
                                ? new ServerAddress(host, front.address().getPort()).toString()
                                : FrontAddress.text(front.address())))
                .collect(Collectors.joining(",", "", "," + KEY + "=" + key));
    }

    // ------------------------------------------------------------------------------------------ roles

    @Override
    public synchronized void lead(Sequencer sequencer, ClusterControl control) throws IOException {
        if (closed) {
            return;
        }
        guard.access()
                .ifPresentOrElse(
                        file -> history.elected(cluster.node(), file.rules().checksum()),
                        () -> history.elected(cluster.node()));
        relays.forEach(relay -> relay.close(STEP_MILLIS));
        relays = List.of();
        var unused = outage.end();
        Fronts fronts = new Fronts(config, guard, loops, machineLoop, sequencer, shutdown, history, control);
        leading = fronts;
        current = fronts.fronts();
        try {
            fronts.open();
        } catch (ServerStartException failed) {
            follow("");
            throw new IOException(failed.getMessage(), failed);
        }
    }

    @Override
    public synchronized void follow(String leader) {
        if (closed) {
            return;
        }
        Fronts former = leading;
        if (former != null) {
            former.close(STEP_MILLIS);
            leading = null;
            try {
                openRelays();
            } catch (ServerStartException taken) {
                halt.accept(taken);
            }
        }
        Map<String, String> ports = parse(leader);
        relays.forEach(relay -> relay.leadTo(target(ports, relay)));
        if (!leader.isEmpty()) {
            var unused = outage.end();
        }
    }

    private static Map<String, String> parse(String ports) {
        return Stream.of(ports.split(",", -1))
                .filter(port -> !port.isEmpty())
                .map(port -> port.split("=", 2))
                .collect(Collectors.toMap(port -> port[0], port -> port[1]));
    }

    private Relay.@Nullable Target target(Map<String, String> ports, Relay relay) {
        String port = ports.get(relay.name());
        if (port == null) {
            return null;
        }
        ServerAddress named = ServerAddress.parse(port);
        InetSocketAddress address = new InetSocketAddress(named.host(), named.port());
        String leaderKey = Objects.requireNonNull(ports.get(KEY));
        boolean isOfOtherHost = isLoopback(address)
                && !isLoopback(new InetSocketAddress(cluster.address().host(), 0));
        if (!isOfOtherHost && !relay.isOwn(address)) {
            return new Relay.Target(address, leaderKey);
        }
        ClusterNode member = Objects.requireNonNull(node);
        return new Relay.Target(address, leaderKey, Optional.of(() -> member.tunnel(relay.name())));
    }

    private static boolean isLoopback(InetSocketAddress address) {
        return !address.isUnresolved() && address.getAddress().isLoopbackAddress();
    }

    @Override
    public Optional<InetSocketAddress> front(String name) {
        return Stream.ofNullable(leading)
                .flatMap(fronts -> fronts.fronts().stream())
                .filter(front -> front.name().equals(name))
                .map(Front::address)
                .findFirst();
    }

    // ------------------------------------------------------------------------------------------ other calls

    @Override
    public List<Front> fronts() {
        return current;
    }

    @Override
    public synchronized Optional<Path> socketFile() {
        return leading == null ? Optional.empty() : leading.socketFile();
    }

    @Override
    public synchronized SharedHistory.Nodes nodes() {
        return Objects.requireNonNull(node);
    }

    @Override
    public void close(long stepMillis) {
        ClusterNode member;
        Fronts open;
        synchronized (this) {
            closed = true;
            member = node;
            open = leading;
            relays.forEach(relay -> relay.close(stepMillis));
        }
        if (open != null) {
            open.close(stepMillis);
        }
        if (member != null) {
            member.close();
        }
        outage.close()
                .completeOnTimeout(null, stepMillis, TimeUnit.MILLISECONDS)
                .join();
    }
}

package io.claviger.server;

import io.claviger.ServerAddress;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.cluster.ClusterNode;
import io.claviger.server.cluster.Relay;
import io.claviger.server.history.History;
import io.claviger.server.net.Front;
import io.claviger.server.net.Transport;
import io.claviger.server.security.Guard;
import io.claviger.server.sequencer.Sequencer;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The service of a node of a cluster. While this node leads, its fronts answer the clients. Otherwise, a {@link Relay}
 * in the place of each front passes the clients on to the leader. Both listen on the same addresses, one after the
 * other.
 */
final class ClusterService implements Service, ClusterNode.Roles {
    private static final long STEP_MILLIS = 500;

    private final ClusterConfig cluster;
    private final Guard guard;
    private final EventLoopGroup loops;
    private final EventExecutor machineLoop;
    private final Runnable shutdown;
    private final History history;
    private final Consumer<Throwable> halt;
    private ServerConfig config;
    private @Nullable ClusterNode node;
    private @Nullable Fronts leading;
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
                        address -> opened.add(new Relay(front.getKey(), guard, Transport.bootstrap(loops), address)));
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
                .collect(Collectors.joining(","));
    }

    // ------------------------------------------------------------------------------------------ roles

    @Override
    public synchronized void lead(Sequencer sequencer, ClusterControl control) throws IOException {
        if (closed) {
            return;
        }
        history.elected(cluster.node());
        relays.forEach(relay -> relay.close(STEP_MILLIS));
        relays = List.of();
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
        Map<String, InetSocketAddress> addresses = parse(leader);
        relays.forEach(relay -> relay.leadTo(addresses.get(relay.name())));
    }

    private static Map<String, InetSocketAddress> parse(String ports) {
        Map<String, InetSocketAddress> addresses = new HashMap<>();
        for (String port : ports.isEmpty() ? new String[0] : ports.split(",", -1)) {
            int equals = port.indexOf('=');
            ServerAddress address = ServerAddress.parse(port.substring(equals + 1));
            addresses.put(port.substring(0, equals), new InetSocketAddress(address.host(), address.port()));
        }
        return addresses;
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
    public Optional<String> askLeader(Supplier<String> events) throws IOException {
        ClusterNode member;
        synchronized (this) {
            member = node;
        }
        return member == null ? Optional.empty() : member.askLeader(events);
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
    }
}

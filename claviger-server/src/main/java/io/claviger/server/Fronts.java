package io.claviger.server;

import io.claviger.internal.Reasons;
import io.claviger.server.ServerStartException.Reason;
import io.claviger.server.access.AccessRules;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.Console;
import io.claviger.server.admin.Labels;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.gate.Gate;
import io.claviger.server.grpc.GrpcFront;
import io.claviger.server.history.History;
import io.claviger.server.http.HttpFront;
import io.claviger.server.ldlm.LdlmSessions;
import io.claviger.server.metrics.MeasuredSequencer;
import io.claviger.server.net.BindFailure;
import io.claviger.server.net.Front;
import io.claviger.server.net.Protocol;
import io.claviger.server.net.Transport;
import io.claviger.server.security.Guard;
import io.claviger.server.sequencer.MachineLoop;
import io.claviger.server.sequencer.OwnerKeys;
import io.claviger.server.sequencer.Sequencer;
import io.claviger.server.sequencer.SessionIds;
import io.claviger.server.text.TextFront;
import io.claviger.server.wire.LocalSocket;
import io.claviger.server.wire.NativeSessions;
import io.claviger.server.wire.SocketFileException;
import io.claviger.wire.Version;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The fronts of a server, which share one sequencer. They are the whole service of a server without a cluster. */
final class Fronts implements Service {
    private static final Logger log = LoggerFactory.getLogger(Fronts.class);

    private final ServerConfig config;
    private final Guard guard;
    private final EventLoopGroup loops;
    private final EventExecutor machineLoop;
    private final Sequencer sequencer;
    private final Gate gate;
    private final Consumer<AccessRules> rulesChanged;
    private final Runnable shutdown;
    private final ServerStatus status;
    private final SessionIds sessions = new SessionIds();
    private final MachineLoop machine;
    private final NativeSessions natives;
    private final LdlmSessions ldlm;
    private final List<Front> open = new CopyOnWriteArrayList<>();
    private volatile @Nullable LocalSocket socket;

    /**
     * Creates the fronts, which do not listen yet.
     *
     * @param machineLoop the engine's thread
     * @param shutdown stops the server. Runs when a client requests a shutdown and may do so
     */
    Fronts(
            ServerConfig config,
            Guard guard,
            EventLoopGroup loops,
            EventExecutor machineLoop,
            Sequencer sequencer,
            Runnable shutdown,
            History history,
            ClusterControl cluster) {
        this.config = config;
        this.guard = guard;
        this.loops = loops;
        this.machineLoop = machineLoop;
        boolean confirms = config.console()
                && config.dataDirectory().isPresent()
                && sequencer.outage().isEmpty();
        this.sequencer = confirms ? new MeasuredSequencer(sequencer, history.metrics()) : sequencer;
        this.gate = new Gate(this.sequencer, history);
        this.rulesChanged = rules -> machineLoop.execute(gate::rulesChanged);
        this.shutdown = shutdown;
        this.machine = new MachineLoop(machineLoop);
        this.status = new ServerStatus(
                Version.number(),
                durability(config),
                System.nanoTime(),
                open,
                history,
                cluster,
                sequencer::isDiskFull,
                gate::isShareFull,
                guard.memory());
        this.natives = new NativeSessions(gate, sessions::next, new OwnerKeys()::next, machineLoop, status);
        this.ldlm = new LdlmSessions(gate, machine, sessions::next, new OwnerKeys()::next, config.ldlm());
    }

    @Override
    public void open() throws ServerStartException {
        guard.access().ifPresent(file -> file.addListener(rulesChanged));
        // Open a required socket before the other fronts, so that no client connects if the start fails.
        boolean socketFirst = config.socket().filter(SocketConfig::required).isPresent();
        HttpFront http = new HttpFront(config, guard, gate, machineLoop, ldlm, console());
        if (config.http().isOpen()) {
            http.prepare();
        }
        if (socketFirst) {
            openSocket();
        }
        openText();
        openGrpc();
        open(http, config.http(), http::open);
        if (!socketFirst) {
            openSocket();
        }
    }

    @Override
    public List<Front> fronts() {
        return open;
    }

    @Override
    public Optional<Path> socketFile() {
        return Optional.ofNullable(socket).map(LocalSocket::file);
    }

    @Override
    public void close(long stepMillis) {
        guard.access().ifPresent(file -> file.removeListener(rulesChanged));
        sequencer.keepSessions();
        LocalSocket opened = socket;
        if (opened != null) {
            opened.close();
        }
        machineLoop.submit(ldlm::close).awaitUninterruptibly(stepMillis);
        // Tell native clients at once that the server is closing, so that they can reconnect elsewhere.
        machineLoop.submit(natives::close).awaitUninterruptibly(stepMillis);
        open.forEach(front -> front.close(stepMillis));
        if (config.cluster().isEmpty()) {
            // In a cluster, this would end the log, which the node needs after it has led.
            sequencer.close();
        }
    }

    private void openSocket() throws ServerStartException {
        SocketConfig wanted = config.socket().orElse(null);
        if (wanted == null || sequencer.outage().isPresent()) {
            return;
        }
        try {
            socket = LocalSocket.open(wanted.file(), natives, machine, guard);
        } catch (SocketFileException failed) {
            if (wanted.required()) {
                Reason reason = failed.isInUse() ? Reason.SOCKET_IN_USE : Reason.SOCKET_UNUSABLE;
                throw new ServerStartException(reason, "the socket " + failed.getMessage(), failed);
            }
            log.warn("There is no socket for administration: {}", failed.getMessage());
        }
    }

    private void openText() throws ServerStartException {
        TextFront front = new TextFront(config, guard, gate, sessions, shutdown, nativesOnPorts(), machine);
        open(front, config.text(), address -> front.open(Transport.bootstrap(loops), address));
    }

    private void openGrpc() throws ServerStartException {
        GrpcFront front = new GrpcFront(config, guard, machine, ldlm, nativesOnPorts());
        open(front, config.grpc(), address -> front.open(Transport.grpc(loops, address, front.gate())));
    }

    private @Nullable NativeSessions nativesOnPorts() {
        return config.nativeProtocol() ? natives : null;
    }

    /** Binds a front to an address. */
    interface Listening {
        void on(InetSocketAddress address) throws IOException;
    }

    private void open(Front front, ListenAddress where, Listening listening) throws ServerStartException {
        if (where.isOpen()) {
            listen(front.name(), where, listening);
            open.add(front);
        }
    }

    /**
     * Makes a front listen on an address.
     *
     * @throws ServerStartException if the address cannot be used
     */
    static void listen(String front, ListenAddress where, Listening listening) throws ServerStartException {
        String cannot = "cannot open the " + front + " listener on " + where + ": ";
        try {
            listening.on(resolve(where));
        } catch (UnknownHostException unknown) {
            throw new ServerStartException(Reason.UNKNOWN_HOST, cannot + "unknown host", unknown);
        } catch (IOException failed) {
            throw Reasons.attach(startFailure(cannot, failed), Protocol.named(front));
        }
    }

    private Optional<Console> console() {
        Labels labels = guard.access().isPresent() ? Labels.WITH_IDENTITY : Labels.PLAIN;
        return config.console() ? Optional.of(new Console(gate, machine, status, labels)) : Optional.empty();
    }

    /** Returns what a crash does to the state of a server, for display. */
    static String durability(ServerConfig config) {
        if (config.cluster().isPresent()) {
            return "replicated";
        }
        return config.dataDirectory().isPresent() ? "durable" : "volatile";
    }

    private static InetSocketAddress resolve(ListenAddress where) throws UnknownHostException {
        if (where.host().isEmpty() || where.host().equals("0.0.0.0")) {
            return new InetSocketAddress(where.port());
        }
        return new InetSocketAddress(InetAddress.getByName(where.host()), where.port());
    }

    private static ServerStartException startFailure(String cannot, IOException failed) {
        return switch (BindFailure.of(failed)) {
            case ADDRESS_IN_USE ->
                new ServerStartException(Reason.ADDRESS_IN_USE, cannot + "address already in use", failed);
            case PERMISSION_DENIED ->
                new ServerStartException(Reason.PERMISSION_DENIED, cannot + "permission denied", failed);
            case OTHER -> {
                String message = failed.getMessage() == null ? failed.getClass().getSimpleName() : failed.getMessage();
                yield new ServerStartException(
                        Reason.OTHER, cannot + message.lines().findFirst().orElse(""), failed);
            }
        };
    }
}

package io.claviger.client;

import io.claviger.Capability;
import io.claviger.LockClient;
import io.claviger.ServerAddress;
import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.wire.NativeFrameTransport;
import io.claviger.server.wire.NativeProtocolStream;
import io.claviger.server.wire.NativeSessionRegistry;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.ContractBackend;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A server, its clients and the network between them, in virtual time. It uses the server's real streams, the real clients, and one loop
 * for all. Frames may be delayed or lost.
 */
final class VirtualNetwork implements ContractBackend {
    private static final int SLICES = 40;

    final VirtualTime time = new VirtualTime();
    private final AtomicInteger queued = new AtomicInteger();
    private final Executor loop;

    /** The refusals that follow the current task of the loop. Used on the loop only. */
    private final ArrayDeque<Runnable> refusals = new ArrayDeque<>();

    /** The task of a thread that waits for the loop. */
    private final Runnable idle;

    final VirtualServer server;
    private final AtomicLong ids = new AtomicLong();
    private final NativeSessionRegistry sessions;

    private final List<VirtualClient> clients = new CopyOnWriteArrayList<>();
    private volatile @Nullable Thread loopThread;
    private volatile boolean crowded;

    /** The addresses that accept connections but pass nothing on, and those that refuse connections. Used on the loop only. */
    private final Set<ServerAddress> frozenNodes = new HashSet<>();

    private final Set<ServerAddress> deadNodes = new HashSet<>();

    /** How the connections end at addresses where something else answers in the place of the server. */
    final Map<ServerAddress, Connector.Ending> strangers = new ConcurrentHashMap<>();

    private volatile Duration passwordDelay = Duration.ZERO;

    /** Whether new connections lead to a server from before watches, which refuses their requests. */
    volatile boolean lacksWatches;

    /** Creates a network whose loop has a thread of its own, so that a test can use blocking calls. */
    VirtualNetwork() {
        ExecutorService thread = Executors.newSingleThreadExecutor(task -> {
            Thread made = new Thread(task, "virtual-loop");
            made.setDaemon(true);
            return made;
        });
        this.loop = thread;
        this.idle = Thread::onSpinWait;
        this.server = new VolatileVirtualServer(time, this::execute);
        this.sessions = sessions();
    }

    /** Creates a network whose tasks run in the thread that waits for them, so that the same calls always have the same effect. */
    VirtualNetwork(ArrayDeque<Runnable> tasks, BiFunction<VirtualTime, Executor, VirtualServer> server) {
        this.loop = tasks::add;
        this.idle = () -> tasks.remove().run();
        this.server = server.apply(time, this::execute);
        this.sessions = sessions();
    }

    private NativeSessionRegistry sessions() {
        return new NativeSessionRegistry(
                new AuthorizationGate(server, new LockEventHistory()),
                ids::incrementAndGet,
                OwnerKeyGenerator::next,
                this::execute,
                new ServerStatus("test", "volatile", 0, List.of(), new LockEventHistory(), ClusterControl.NONE));
    }

    void execute(Runnable task) {
        if (loop instanceof ExecutorService thread && thread.isShutdown()) {
            // The test has ended, and connections that end now are ignored.
            return;
        }
        queued.incrementAndGet();
        loop.execute(() -> {
            loopThread = Thread.currentThread();
            try {
                for (Runnable next = task; next != null; next = refusals.poll()) {
                    next.run();
                }
            } catch (RuntimeException | Error broken) {
                broken.printStackTrace();
                throw broken;
            } finally {
                queued.decrementAndGet();
            }
        });
    }

    // ------------------------------------------------------------------------------------------ faults

    /** Refuses new connections from now on, or accepts them again. */
    void refuse(boolean refuse) {
        clients.forEach(client -> client.refusing = refuse);
    }

    /** Drops all frames from now on, on current and later connections. */
    void lose(boolean toServer, boolean toClient) {
        clients.forEach(client -> client.lose(toServer, toClient));
    }

    /** Delays all frames of the server from now on, or delivers them again. */
    void holdUp(boolean hold) {
        clients.forEach(client -> client.holdUp(hold));
    }

    /** Fills the disk of a durable server, or frees it. */
    void fullDisk(boolean full) {
        if (server instanceof DurableVirtualServer durable) {
            onLoop(() -> durable.fullDisk(full));
        }
    }

    /** Leaves the server no memory for anything new, or all of it. */
    void fullMemory(boolean full) {
        onLoop(() -> server.submit(new Command.LimitMemory(EngineLimits.MAX_RECORD_BYTES, full ? 0 : Long.MAX_VALUE)));
        settle();
    }

    /** Answers new connections as a server at its connection limit does, or accepts them again. */
    void connectionLimit(boolean reached) {
        crowded = reached;
    }

    /** Freezes a node, or lets it continue. The other addresses still lead to the server, as they lead to a new leader. */
    void freezeNode(ServerAddress node, boolean freeze) {
        onLoop(() -> {
            if (freeze) {
                frozenNodes.add(node);
            } else {
                frozenNodes.remove(node);
            }
            for (VirtualClient client : clients) {
                client.resume();
                // A frozen client receives its frames when it continues.
                client.execute(client::resume);
            }
        });
        settle();
    }

    /** Breaks the connections to a node and refuses new ones, or accepts them again. */
    void killNode(ServerAddress node, boolean dead) {
        onLoop(() -> {
            if (dead) {
                deadNodes.add(node);
                clients.stream()
                        .flatMap(client -> List.copyOf(client.links).stream())
                        .filter(link -> link.address.equals(node))
                        .forEach(Link::cut);
            } else {
                deadNodes.remove(node);
            }
        });
        settle();
    }

    /** Delays the password check of new connections, as a server does after wrong passwords. */
    void delayPasswords(Duration delay) {
        passwordDelay = delay;
    }

    /** Breaks all connections. Both sides notice. */
    void cut() {
        clients.forEach(VirtualClient::cut);
    }

    /** Restarts the server. All connections break, and a volatile server loses its state. */
    void restart() {
        onLoop(() -> {
            server.restart();
            clients.forEach(client -> List.copyOf(client.links).forEach(Link::cut));
        });
        settle();
    }

    /** Replaces a frozen leader. The followers close their connections. Those to the leader stay silent until it continues. */
    void failOver(ServerAddress leader) {
        onLoop(() -> {
            server.keepSessions();
            clients.forEach(client -> List.copyOf(client.links).forEach(link -> {
                if (link.address.equals(leader)) {
                    link.orphan();
                } else {
                    link.cut();
                }
            }));
            server.failOver();
        });
        settle();
    }

    <T> T look(java.util.function.Function<io.claviger.engine.LockMachine, T> question) {
        CompletableFuture<T> response = new CompletableFuture<>();
        onLoop(() -> response.complete(question.apply(server.machine())));
        return response.join();
    }

    void onLoop(Runnable task) {
        CompletableFuture<?> done = new CompletableFuture<>();
        execute(() -> {
            task.run();
            done.complete(null);
        });
        while (!done.isDone()) {
            idle.run();
        }
    }

    // ------------------------------------------------------------------------------------------ the contract

    @Override
    public LockClient open() {
        return open(RemoteConfig.builder());
    }

    LockClient open(RemoteConfig.Builder config) {
        return client(config).locks;
    }

    /** Opens a client whose connections can have faults of their own. */
    VirtualClient client(RemoteConfig.Builder config) {
        VirtualClient client = new VirtualClient(config);
        client.backend.open().join();
        return client;
    }

    /** Creates a client that is not opened yet. */
    VirtualClient unopened(RemoteConfig.Builder config) {
        return new VirtualClient(config);
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.allOf(Capability.class);
    }

    /** Advances the clock in small steps, so that the effects of one step happen before the next. */
    @Override
    public void advance(Duration by) {
        settle();
        for (int i = 0; i < SLICES; i++) {
            time.advance(by.dividedBy(SLICES));
            settle();
        }
    }

    @Override
    public void settle() {
        while (queued.get() > 0) {
            idle.run();
        }
    }

    @Override
    public void revoke(String name) {
        revoke(name, Command.Urgency.WHEN_SAFE);
    }

    void revoke(String name, Command.Urgency urgency) {
        onLoop(() -> server.submit(new Command.Revoke(name, Optional.empty(), urgency)));
        settle();
    }

    @Override
    public void close() {
        if (loop instanceof ExecutorService thread) {
            thread.shutdown();
        }
    }

    /** A client, and its connections to the server. */
    final class VirtualClient implements Connector {
        final RemoteBackend backend;
        final LockClient locks;
        final AtomicInteger connections = new AtomicInteger();
        final AtomicInteger framesSent = new AtomicInteger();
        final AtomicInteger unknownRequests = new AtomicInteger();
        final AtomicInteger commandsSent = new AtomicInteger();
        final AtomicInteger largestFrame = new AtomicInteger();

        /** Used on the loop only. */
        private final List<Link> links = new ArrayList<>();

        /** The connections that the server has closed, while its last frames are still on their way. */
        private final List<Link> closing = new ArrayList<>();

        private final ArrayDeque<Runnable> frozenTasks = new ArrayDeque<>();
        private volatile boolean refusing;
        private volatile boolean denying;
        private volatile boolean toServerLost;
        private volatile boolean toClientLost;
        private volatile boolean toServerHeldUp;
        private volatile boolean toClientHeldUp;
        private volatile boolean frozen;

        private VirtualClient(RemoteConfig.Builder config) {
            backend = new RemoteBackend(config.executor(Runnable::run).build().settings(), time, this);
            locks = LockClient.over(backend);
            clients.add(this);
        }

        void refuse(boolean refuse) {
            refusing = refuse;
        }

        /** Makes the server refuse this client from now on. */
        void deny() {
            denying = true;
        }

        void lose(boolean toServer, boolean toClient) {
            toServerLost = toServer;
            toClientLost = toClient;
        }

        void holdUp(boolean hold) {
            holdUp(false, hold);
        }

        /** Delays all frames from now on, or delivers them again. */
        void holdUp(boolean toServer, boolean toClient) {
            toServerHeldUp = toServer;
            toClientHeldUp = toClient;
            onLoop(() -> {
                links.forEach(link -> link.stalled = false);
                resume();
            });
        }

        private void resume() {
            List.copyOf(links).forEach(link -> {
                link.pump();
                link.deliver();
            });
            List.copyOf(closing).forEach(Link::deliver);
        }

        /** Delays all frames on the current connections until {@link #holdUp}. Later connections work. */
        void stall() {
            onLoop(() -> links.forEach(link -> link.stalled = true));
        }

        void cut() {
            onLoop(() -> List.copyOf(links).forEach(Link::cut));
            settle();
        }

        /** Breaks all connections without the server noticing. Frames that were sent before still arrive. */
        void cutHere() {
            onLoop(() -> List.copyOf(links).forEach(Link::cutHere));
            settle();
        }

        @Override
        public Connector another() {
            return this;
        }

        /** Suspends the process, so that its tasks wait, or resumes it. */
        void freeze(boolean freeze) {
            onLoop(() -> frozen = freeze);
            if (!freeze) {
                onLoop(() -> {
                    while (!frozenTasks.isEmpty()) {
                        frozenTasks.remove().run();
                    }
                });
            }
            settle();
        }

        @Override
        public void execute(Runnable task) {
            VirtualNetwork.this.execute(() -> {
                if (frozen) {
                    frozenTasks.add(task);
                } else {
                    task.run();
                }
            });
        }

        @Override
        public boolean isOnLoop() {
            return Thread.currentThread() == loopThread;
        }

        @Override
        public Stream open(ServerAddress address, Listener listener) {
            Link link = new Link(this, address, listener);
            connections.incrementAndGet();
            Connector.Ending stranger = strangers.get(address);
            if (stranger != null) {
                execute(() -> link.endClient(stranger));
            } else if (denying) {
                execute(() -> link.endClient(new Connector.Ending(true, "wrong password")));
            } else if (crowded) {
                ByteBuffer response = StandardCharsets.US_ASCII.encode("err,too many connections\n");
                execute(() -> link.endClient(ConnectionErrors.otherProtocol(address, response)));
            } else if (refusing || deadNodes.contains(address)) {
                // A request between an attempt and its refusal counts as sent. With threads, luck would decide that.
                Executor next = loop instanceof ExecutorService && isOnLoop() ? refusals::add : this::execute;
                next.execute(() -> link.endClient("refuses connections"));
            } else {
                links.add(link);
            }
            return link;
        }

        @Override
        public void close() {}
    }

    private static ByteBuffer withOldLevel(ServerFrame frame) {
        ByteWriter out = new ByteWriter();
        int begin = ServerFrame.begin(frame.applied(), out);
        for (Response response : frame.responses()) {
            ServerFrame.write(
                    response instanceof Response.Opened opened
                            ? new Response.Opened(1, opened.session(), opened.secret())
                            : response instanceof Response.Accepted ? new Response.Accepted(1) : response,
                    out);
        }
        ServerFrame.end(begin, out);
        return out.asBuffer();
    }

    /** A connection between a client and the server. */
    private final class Link implements Connector.Stream {
        private final VirtualClient owner;
        private final ServerAddress address;
        private final Connector.Listener client;
        private final NativeProtocolStream stream = new NativeProtocolStream(sessions, new ToClient());
        private final ArrayDeque<ByteReader> toServer = new ArrayDeque<>();
        private final ArrayDeque<Runnable> toClient = new ArrayDeque<>();
        private boolean reading = true;
        private boolean clientEnded;
        private final boolean connecting;

        /** After a connection has lost a frame, no later frame arrives. */
        private boolean lostToServer;

        private boolean lostToClient;

        private boolean stalled;
        private final boolean old = lacksWatches;
        private int framesWritten;
        private int framesRead;
        private boolean beginsWithPing;

        Link(VirtualClient owner, ServerAddress address, Connector.Listener client) {
            this.address = address;
            this.owner = owner;
            this.client = client;
            this.connecting = owner.toServerLost || owner.toClientLost;
        }

        @Override
        public boolean isConnecting() {
            return connecting;
        }

        @Override
        public void send(ByteBuffer frame) {
            owner.framesSent.incrementAndGet();
            owner.largestFrame.accumulateAndGet(frame.remaining(), Math::max);
            ByteReader body = body(frame);
            int requests = ClientFrame.read(body(frame), 0, 0).requests().size();
            owner.commandsSent.addAndGet(requests);
            if (old
                    && ClientFrame.read(body(frame), 0, 0).requests().stream()
                            .anyMatch(Request.OfWatch.class::isInstance)) {
                owner.unknownRequests.incrementAndGet();
            }
            beginsWithPing |= ++framesWritten == 2 && requests == 0;
            lostToServer |= owner.toServerLost;
            if (!lostToServer && !clientEnded && owner.links.contains(this)) {
                VirtualNetwork.this.execute(() -> {
                    toServer.add(body);
                    pump();
                });
            }
        }

        private ByteReader body(ByteBuffer frame) {
            byte[] bytes = new byte[frame.remaining() - NativeProtocol.LENGTH_BYTES];
            frame.duplicate()
                    .position(frame.position() + NativeProtocol.LENGTH_BYTES)
                    .get(bytes);
            return new ByteReader(bytes);
        }

        /** Closes the client's side. Frames that it sent before still arrive. */
        @Override
        public void end() {
            clientEnded = true;
            lostToServer |= owner.toServerLost;
            VirtualNetwork.this.execute(this::pump);
        }

        private void pump() {
            // The second frame arrives in one piece with the first, if it is a ping.
            while ((reading || (framesRead == 1 && beginsWithPing)) && !isHeldUp() && !toServer.isEmpty()) {
                framesRead++;
                stream.handleFrame(toServer.remove());
            }
            if (clientEnded && !isHeldUp() && toServer.isEmpty() && owner.links.remove(this) && !lostToServer) {
                stream.inputEnded();
            }
        }

        private boolean isHeldUp() {
            return stalled || owner.toServerHeldUp || frozenNodes.contains(address);
        }

        void deliver() {
            while (!owner.toClientHeldUp && !owner.frozen && !frozenNodes.contains(address) && !toClient.isEmpty()) {
                toClient.remove().run();
            }
            if (toClient.isEmpty()) {
                owner.closing.remove(this);
            }
        }

        void cut() {
            owner.links.remove(this);
            stream.connectionLost();
            toClient.clear();
            owner.execute(() -> endClient("the connection is broken"));
        }

        /** Ends the server's side. The client notices that after the frames that are on their way. */
        void orphan() {
            owner.links.remove(this);
            stream.connectionLost();
            toClient.add(() -> endClient("the server closed the connection"));
            owner.closing.add(this);
        }

        void cutHere() {
            toClient.clear();
            owner.execute(() -> {
                endClient("the connection is broken");
                pump();
            });
        }

        private void endClient(String why) {
            endClient(new Connector.Ending(false, why));
        }

        private void endClient(Connector.Ending ending) {
            if (!clientEnded) {
                clientEnded = true;
                client.ended(ending);
            }
        }

        /** The direction from the server to the client. */
        private final class ToClient implements NativeFrameTransport {
            @Override
            public void send(ByteBuffer frame) {
                lostToClient |= owner.toClientLost;
                if (!lostToClient) {
                    ByteReader body = body(old ? withOldLevel(ServerFrame.read(body(frame), 0)) : frame);
                    toClient.add(() -> {
                        if (!clientEnded) {
                            client.received(body);
                        }
                    });
                    owner.execute(Link.this::deliver);
                }
            }

            @Override
            public void authenticate(String password, Runnable accepted) {
                if (passwordDelay.isZero()) {
                    accepted.run();
                } else {
                    time.schedule(() -> VirtualNetwork.this.execute(accepted), passwordDelay.toNanos());
                }
            }

            @Override
            public void setReading(boolean goOn) {
                reading = goOn;
                VirtualNetwork.this.execute(Link.this::pump);
            }

            @Override
            public void end() {
                owner.links.remove(Link.this);
                if (!lostToClient && !owner.toClientLost) {
                    toClient.add(() -> endClient("the server closed the connection"));
                    owner.closing.add(Link.this);
                    owner.execute(Link.this::deliver);
                }
            }
        }
    }
}

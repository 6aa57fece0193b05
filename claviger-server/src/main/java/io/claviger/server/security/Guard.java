package io.claviger.server.security;

import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.limits.RelayedClientRegistry;
import io.claviger.tls.BadSecurityFileException;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.SocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link Security} settings of a server to its connections. All fronts share one guard, so wrong passwords
 * at one front delay further attempts at all of them. Thread-safe.
 *
 * <p>The guard checks the TLS files for changes. After a change, new connections use the new certificates within two
 * checks, and existing connections continue. If the new files cannot be used, the guard logs that once and keeps the
 * previous certificates.
 */
public final class Guard implements AutoCloseable {
    /**
     * The time between two checks of the TLS files. A change takes effect when two checks in a row find the same
     * content.
     */
    public static final Duration LOOK_EVERY = Duration.ofSeconds(2);

    /** The time between two checks of the access file. Two checks and the parsing fit into the 5 s of rule A3. */
    private static final Duration ACCESS_LOOK_EVERY = Duration.ofSeconds(1);

    /** How long a TLS handshake may take. */
    public static final Duration HANDSHAKE_LIMIT = Duration.ofSeconds(10);

    /** The approximate memory that TLS adds to a connection. */
    private static final int TLS_BYTES = 16 * 1024;

    private final @Nullable ReloadingTls tls;
    private final @Nullable PasswordCheck password;
    private final @Nullable ReloadingAccessFile access;
    private final ConnectionLimiter places;
    private final Backlog backlog;
    private final MemoryPlan memory;
    private final Handshakes handshakes = new Handshakes();
    private final ScheduledExecutorService looking;
    private volatile @Nullable NodeGuard node;
    private volatile @Nullable RelayedClientRegistry relayed;

    private Guard(
            @Nullable ReloadingTls tls,
            @Nullable Password password,
            @Nullable ReloadingAccessFile access,
            int maxConnections,
            MemoryPlan memory) {
        this.memory = memory;
        this.tls = tls;
        this.access = access;
        this.password =
                password == null && access == null ? null : new PasswordCheck(password, access, System::nanoTime);
        this.places = new ConnectionLimiter(
                ConnectionLimiter.capToOpenFileLimit(maxConnections),
                this.password != null,
                memory.connections(),
                tls == null ? 0 : TLS_BYTES);
        this.backlog = new Backlog(memory.backlog(), access == null ? client -> "" : places::identityAt);
        this.looking = startLooking(tls, access);
        if (access != null) {
            access.addListener(rules -> places.closeRemovedCallers());
        }
    }

    /**
     * Reads the files, and begins to check the TLS files for changes.
     *
     * <p><b>Blocks</b> to read files.
     *
     * @param maxConnections the limit of connections of all fronts together
     * @throws BadSecurityFileException if one of the files cannot be used; then nothing keeps running
     */
    public static Guard open(Security security, int maxConnections) throws BadSecurityFileException {
        return open(security, maxConnections, MemoryPlan.OF_PROCESS);
    }

    /** Does the same as the other method, within a plan. */
    public static Guard open(Security security, int maxConnections, MemoryPlan memory) throws BadSecurityFileException {
        TlsFiles files = security.tls();
        Password password = security.loadPassword();
        return new Guard(
                files == null ? null : new ReloadingTls(files),
                password,
                security.loadAccess(),
                maxConnections,
                memory);
    }

    /** Returns a guard without TLS and password, for {@link Security#none()}. */
    public static Guard none() {
        return new Guard(null, null, null, ConnectionLimiter.DEFAULT_LIMIT, MemoryPlan.OF_PROCESS);
    }

    /** Returns the password check; empty if clients need no password. */
    public Optional<PasswordCheck> password() {
        return Optional.ofNullable(password);
    }

    /** Returns the identities; empty if the server has no access file. */
    public Optional<ReloadingAccessFile> access() {
        return Optional.ofNullable(access);
    }

    /** Returns the division of the heap. */
    public MemoryPlan memory() {
        return memory;
    }

    /** Returns the limit of connections. */
    public ConnectionLimiter places() {
        return places;
    }

    /** Returns the limit of memory for unfinished requests and unread answers. */
    public Backlog backlog() {
        return backlog;
    }

    /**
     * Adds TLS to a connection of the text or native protocol, if TLS is enabled. TLS comes before all other handlers
     * of the channel.
     */
    public void encryptText(Channel channel) {
        if (tls != null) {
            encrypt(channel, tls.text());
        }
        readRelayHeader(channel);
    }

    /**
     * Adds TLS with the protocol h2 to a gRPC connection, if TLS is enabled. TLS comes before all other handlers of the
     * channel.
     */
    public void encryptGrpc(Channel channel) {
        if (tls != null) {
            encrypt(channel, tls.grpc());
        }
        readRelayHeader(channel);
    }

    private void readRelayHeader(Channel channel) {
        relayed().ifPresent(clients -> channel.pipeline().addFirst(clients.reader()));
    }

    /**
     * Makes this the guard of a node, which also follows the nodes' certificates, and accepts relayed clients. Called once.
     *
     * @throws BadSecurityFileException if the files cannot be used, or let the clients of an access file act as nodes
     */
    public NodeGuard joinCluster(Security security, @Nullable NodeTls nodeTls) throws BadSecurityFileException {
        NodeGuard joined = new NodeGuard(security, nodeTls, tls, handshakes);
        joined.tls().ifPresent(ofNodes -> repeat(looking, ofNodes::look, LOOK_EVERY));
        node = joined;
        relayed = new RelayedClientRegistry(places);
        return joined;
    }

    /** Returns the protection among nodes; empty without a cluster. */
    public Optional<NodeGuard> node() {
        return Optional.ofNullable(node);
    }

    /** Returns when the certificates in use expire: {@code server}, {@code client_ca} and {@code node_ca}, each the first of its file. */
    public Map<String, Instant> certificateExpiry() {
        Map<String, Instant> expiry = new TreeMap<>();
        if (tls != null) {
            expiry.put("server", tls.files.current().validUntil());
            tls.files.current().clientCaValidUntil().ifPresent(end -> expiry.put("client_ca", end));
        }
        node().flatMap(NodeGuard::tls).map(ofNodes -> ofNodes.files.current()).ifPresent(used -> {
            expiry.merge("server", used.validUntil(), (one, other) -> one.isBefore(other) ? one : other);
            expiry.put("node_ca", used.authorityValidUntil());
        });
        return expiry;
    }

    /** Returns the clients that other nodes relay; empty without a cluster. */
    public Optional<RelayedClientRegistry> relayed() {
        return Optional.ofNullable(relayed);
    }

    private void encrypt(Channel channel, SslContext context) {
        SslHandler handler = context.newHandler(channel.alloc(), handshakes.of(channel));
        handler.setHandshakeTimeoutMillis(HANDSHAKE_LIMIT.toMillis());
        channel.pipeline().addFirst(handler);
    }

    /**
     * Makes a gRPC server check the password of every call, except for calls of the health service.
     *
     * @param scheduler starts the calls whose password check is delayed; later events of such a call use the call's own
     *     executor
     * @param placeOf returns the place of a connection by the client's address; null if the connection has ended
     */
    public void protect(
            NettyServerBuilder builder,
            ScheduledExecutorService scheduler,
            Function<SocketAddress, ConnectionLimiter.@Nullable Slot> placeOf) {
        if (password != null) {
            builder.intercept(new PasswordInterceptor(password, scheduler, placeOf));
        }
    }

    /** Returns a supplier of TLS engines for a front that does not use Netty; empty if TLS is disabled. */
    public Optional<Supplier<SSLEngine>> jdkEngines() {
        return Optional.ofNullable(tls).map(following -> () -> following.text().newEngine(ByteBufAllocator.DEFAULT));
    }

    /** Stops the checks of the files. Closing twice is harmless. */
    @Override
    public void close() {
        looking.shutdown();
        handshakes.close();
    }

    private static ScheduledExecutorService startLooking(@Nullable ReloadingTls tls, @Nullable ReloadingAccessFile access) {
        ScheduledExecutorService looking =
                Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-files", true));
        if (tls != null) {
            repeat(looking, tls::look, LOOK_EVERY);
        }
        if (access != null) {
            repeat(looking, access::reloadIfChanged, ACCESS_LOOK_EVERY);
        }
        return looking;
    }

    private static void repeat(ScheduledExecutorService looking, Runnable look, Duration pause) {
        var unused = looking.scheduleWithFixedDelay(look, pause.toMillis(), pause.toMillis(), TimeUnit.MILLISECONDS);
    }
}

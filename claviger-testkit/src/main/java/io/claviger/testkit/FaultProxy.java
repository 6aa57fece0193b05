package io.claviger.testkit;

import io.claviger.testkit.ProxyFaultState.ForwardingMode;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy on loopback between clients and a server under test. It simulates network faults: it delays bytes, holds them back, loses
 * them, cuts connections at any byte, and refuses new connections. A fault lasts until {@link #heal()}. Only cuts happen once. {@link
 * FaultPlan} makes whole schedules of faults from a seed.
 *
 * <p><b>Effect.</b> Every method returns when the fault is in effect, for open and for later connections. It affects every byte that the
 * client writes after the return.
 *
 * <p><b>Memory.</b> If the receiver does not accept bytes, or bytes are held back, the proxy stops reading. Then the bytes stay with their
 * sender. Only delayed bytes wait in the proxy: up to {@link #MAX_WAITING_BYTES}, plus one read buffer of 64 KiB, for each direction of a
 * connection. Beyond that the proxy stops reading too, so a delay also limits the rate.
 *
 * <p>Thread-safe. It has one thread, which ends with {@link #close()}. Example:
 * <pre>{@code
 * try (FaultProxy proxy = FaultProxy.to(server.address())) {
 *     Socket socket = new Socket(proxy.address().getAddress(), proxy.address().getPort());
 *     proxy.delay(Direction.TO_SERVER, Duration.ofMillis(20));
 *     proxy.cutAfter(Direction.TO_CLIENT, 117, Ending.RST);
 * }
 * }</pre>
 */
public final class FaultProxy implements AutoCloseable {
    /** Maximum number of bytes that wait in the proxy, for each direction of a connection. Then the proxy stops reading. */
    public static final int MAX_WAITING_BYTES = 1 << 20;

    /** How long a connection that was ended with {@link Ending#FIN} stays open if a peer does not close its side. */
    public static final Duration FAREWELL = Duration.ofSeconds(1);

    /** Maximum time that any method blocks before it throws. */
    public static final Duration LIMIT = Duration.ofSeconds(10);

    /** The direction in which bytes are sent. */
    public enum Direction {
        /** From the client to the server. */
        TO_SERVER,
        /** From the server to the client. */
        TO_CLIENT
    }

    /** The way in which a connection is cut. */
    public enum Ending {
        /**
         * Closes the connection in order. Both sides read the end of the stream after the last byte that was forwarded.
         */
        FIN,
        /** Resets the connection. Both sides get "connection reset". Bytes that did not fit into the receiver's system buffers are lost. */
        RST
    }

    private enum AcceptMode {
        OPEN,
        REFUSING,
        DEAD_END
    }

    private final InetSocketAddress server;
    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("fault-proxy", true), NioIoHandler.newFactory());
    private final EventExecutor loop = group.next();
    private final ReservedPort port = new ReservedPort();

    private final CountDownLatch closing = new CountDownLatch(1);

    /** All fields below are used by the loop's thread only. */
    private final Map<Direction, ProxyFaultState> faults = new EnumMap<>(Direction.class);

    private final Set<ProxiedConnection> connections = new HashSet<>();
    private final List<SocketChannel> waiting = new ArrayList<>();
    private @Nullable Channel listener;
    private AcceptMode acceptMode = AcceptMode.REFUSING;

    private FaultProxy(InetSocketAddress server) {
        this.server = server;
        for (Direction direction : Direction.values()) {
            faults.put(direction, new ProxyFaultState());
        }
    }

    /**
     * Opens a proxy on a free port of the loopback interface.
     *
     * @param server the address to which the proxy connects; no server needs to listen there yet
     * @throws IllegalStateException if no port is available
     */
    public static FaultProxy to(InetSocketAddress server) {
        FaultProxy proxy = new FaultProxy(server);
        try {
            proxy.setAcceptMode(AcceptMode.OPEN);
            return proxy;
        } catch (IllegalStateException failed) {
            proxy.close();
            throw failed;
        }
    }

    /** Returns the address for clients. It stays the same for the life of the proxy. */
    public InetSocketAddress address() {
        return port.address();
    }

    /**
     * Delays all bytes of a direction, including the end of the stream. The bytes keep their order. If the delay changes, bytes that are
     * already delayed arrive at their planned time or later.
     *
     * @param delay a fixed delay; zero = none
     * @throws IllegalArgumentException if the delay is negative
     */
    public void delay(Direction direction, Duration delay) {
        if (delay.isNegative()) {
            throw new IllegalArgumentException("a delay is not negative, but this is " + delay);
        }
        onLoop(() -> faults(direction).delayNanos = delay.toNanos());
    }

    /**
     * Holds back all bytes of a direction, including delayed ones. Nothing is lost: they arrive after {@link #heal()}. This simulates a
     * short network failure that TCP bridges.
     */
    public void hold(Direction direction) {
        setForwarding(direction, ForwardingMode.HELD);
    }

    /**
     * Drops all bytes of a direction, including delayed ones and the end of the stream, while the connections stay open. {@link #heal()}
     * resets each connection that lost bytes, because TCP never continues after a gap.
     */
    public void blackHole(Direction direction) {
        setForwarding(direction, ForwardingMode.BLACK_HOLE);
    }

    /**
     * Forgets the connections that have carried no byte for a time, as a firewall does. They stay open and lose all further bytes, until
     * {@link #heal()} resets them. Other connections and later ones work.
     *
     * @return the number of these connections
     */
    public int dropIdle(Duration idle) {
        return onLoop(() -> {
            List<ProxiedConnection> idlers = connections.stream()
                    .filter(connection -> connection.idleNanos() >= idle.toNanos())
                    .toList();
            idlers.forEach(ProxiedConnection::forget);
            return idlers.size();
        });
    }

    /** Cuts all connections now. */
    public void cut(Ending ending) {
        onLoop(() -> List.copyOf(connections).forEach(connection -> connection.cut(ending)));
    }

    /**
     * Cuts a connection after exactly this many more bytes of a direction have been forwarded, counted over all
     * connections. The connection that carries the last of these bytes is cut, and forwards nothing more. This happens
     * once. A later call replaces the cut.
     *
     * @param bytes 0 = cut the connection that receives the next byte, before that byte
     * @throws IllegalArgumentException if the number is negative
     */
    public void cutAfter(Direction direction, long bytes, Ending ending) {
        if (bytes < 0) {
            throw new IllegalArgumentException("a number of bytes is not negative, but this is " + bytes);
        }
        onLoop(() -> faults(direction).cutAfter(bytes, ending));
    }

    /** Refuses new connections, as if no server were listening. Open connections continue. */
    public void refuse() {
        setAcceptMode(AcceptMode.REFUSING);
    }

    /** Accepts new connections, but reads nothing from them. The proxy connects them to the server only after {@link #heal()}. */
    public void deadEnd() {
        setAcceptMode(AcceptMode.DEAD_END);
    }

    /**
     * Ends all faults: delays, held bytes, black holes, cuts that have not happened yet, and refusals. Delayed bytes arrive at their
     * planned time.
     */
    public void heal() {
        setAcceptMode(AcceptMode.OPEN);
        onLoop(() -> {
            faults.values().forEach(ProxyFaultState::heal);
            List.copyOf(connections).forEach(ProxiedConnection::resetIfIncomplete);
            pumpAll();
        });
    }

    /**
     * Plays a plan in real time, on a thread of its own, until the plan or the proxy ends. If a test changes the proxy meanwhile, the
     * change lasts until the plan's next step.
     *
     * @return completes at the end of the plan, and fails if a step fails; cancelling it has no effect
     */
    public CompletableFuture<Void> play(FaultPlan plan) {
        CompletableFuture<Void> played = new CompletableFuture<>();
        Thread thread = new Thread(() -> playNow(plan, played), "fault-plan");
        thread.setDaemon(true);
        thread.start();
        return played;
    }

    private void playNow(FaultPlan plan, CompletableFuture<Void> played) {
        try {
            for (FaultPlan.Step step : plan.steps()) {
                if (closing.await(step.pause().toNanos(), TimeUnit.NANOSECONDS) || !applied(step.fault())) {
                    break;
                }
            }
            played.complete(null);
        } catch (InterruptedException | RuntimeException failed) {
            played.completeExceptionally(new IllegalStateException(plan + " failed", failed));
        }
    }

    /** Applies a fault and returns true, or returns false if the proxy is closed. The monitor keeps the proxy open meanwhile. */
    private synchronized boolean applied(Fault fault) {
        boolean open = closing.getCount() != 0;
        if (open) {
            fault.applyTo(this);
        }
        return open;
    }

    /** Returns the number of open connections. */
    public int connections() {
        return onLoop(() -> connections.size() + waiting.size());
    }

    /** Returns how many bytes of a direction were forwarded so far. */
    public long passedOn(Direction direction) {
        return onLoop(() -> faults(direction).forwarded());
    }

    /** Returns how many bytes of a direction wait in the proxy, because they are delayed or about to be written. */
    long waitingBytes(Direction direction) {
        return onLoop(() -> connections.stream()
                .mapToLong(connection -> connection.waitingBytes(direction))
                .sum());
    }

    /**
     * Resets all connections, closes the port and ends the thread.
     *
     * <p><b>Blocks</b> until that is done, at most {@link #LIMIT}. A second call does nothing.
     */
    @Override
    public synchronized void close() {
        if (closing.getCount() != 0) {
            closing.countDown();
            try {
                onLoop(() -> {
                    closeListener();
                    List.copyOf(connections).forEach(ProxiedConnection::reset);
                    List.copyOf(waiting).forEach(SocketChannel::close);
                });
            } finally {
                group.shutdownGracefully(0, LIMIT.toMillis() / 2, TimeUnit.MILLISECONDS);
                group.terminationFuture().awaitUninterruptibly(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
                port.free();
            }
        }
    }

    private ProxyFaultState faults(Direction direction) {
        ProxyFaultState found = faults.get(direction);
        if (found == null) {
            throw new IllegalStateException("no faults for " + direction);
        }
        return found;
    }

    private void setForwarding(Direction direction, ForwardingMode mode) {
        onLoop(() -> {
            faults(direction).mode = mode;
            pumpAll();
        });
    }

    /** Uses a copy, because a connection that ends is removed from the set at once. */
    private void pumpAll() {
        List.copyOf(connections).forEach(ProxiedConnection::pump);
    }

    /**
     * Changes how new connections are treated. Must not run on the loop, because a port is free only after the loop's
     * next iteration.
     */
    private synchronized void setAcceptMode(AcceptMode next) {
        boolean listening = onLoop(() -> {
            acceptMode = next;
            return listener != null;
        });
        if (next == AcceptMode.REFUSING && listening) {
            onLoop(this::closeListener);
            port.reserve();
        } else if (next != AcceptMode.REFUSING && !listening) {
            port.free();
            listen();
        }
        if (next == AcceptMode.OPEN) {
            onLoop(() -> {
                List<SocketChannel> parked = List.copyOf(waiting);
                waiting.clear();
                parked.forEach(this::connectToServer);
            });
        }
    }

    private void listen() {
        ChannelFuture bound = new ServerBootstrap()
                .group(group)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel client) {
                        accepted(client);
                    }
                })
                .bind(port.address());
        if (!bound.awaitUninterruptibly(LIMIT.toMillis()) || !bound.isSuccess()) {
            throw new IllegalStateException("cannot listen on " + port.address(), bound.cause());
        }
        onLoop(() -> listener = bound.channel());
    }

    private void closeListener() {
        if (listener != null) {
            listener.close();
            listener = null;
        }
    }

    private void accepted(SocketChannel client) {
        if (acceptMode == AcceptMode.DEAD_END) {
            waiting.add(client);
            client.closeFuture().addListener(closed -> waiting.remove(client));
        } else {
            connectToServer(client);
        }
    }

    private void connectToServer(SocketChannel client) {
        ChannelFuture connecting = new Bootstrap()
                .group(group)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .option(ChannelOption.TCP_NODELAY, true)
                .handler(new ChannelInboundHandlerAdapter())
                .connect(server);
        SocketChannel onwards = (SocketChannel) connecting.channel();
        ProxiedConnection connection = new ProxiedConnection(client, onwards, faults);
        connections.add(connection);
        client.closeFuture().addListener(closed -> forgetIfClosed(connection));
        onwards.closeFuture().addListener(closed -> forgetIfClosed(connection));
        connecting.addListener(connected -> {
            if (connected.isSuccess() && client.isActive()) {
                connection.start();
            } else {
                connection.reset();
            }
        });
    }

    private void forgetIfClosed(ProxiedConnection connection) {
        if (connection.isClosed()) {
            connections.remove(connection);
        }
    }

    private void onLoop(Runnable action) {
        onLoop(() -> {
            action.run();
            return true;
        });
    }

    private <T> T onLoop(Callable<T> action) {
        if (group.isShuttingDown()) {
            throw new IllegalStateException("the proxy is closed");
        }
        try {
            return loop.submit(action).get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the proxy changed", interrupted);
        } catch (ExecutionException | TimeoutException failed) {
            throw new IllegalStateException("the proxy did not change within " + LIMIT, failed);
        }
    }
}

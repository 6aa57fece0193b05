package io.claviger.server.cluster.relay;

import io.claviger.server.net.Front;
import io.claviger.server.security.Guard;
import io.claviger.server.security.RelayedClients;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of a front on a node that does not lead its cluster. It passes all bytes of its clients on to the same
 * front of the leader, and back. So clients can use any node, and the leader alone decides. Thread-safe.
 *
 * <p>During an election, new clients wait. If it takes longer, they are passed on to a front of this node that says why.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class Relay implements Front {
    /** How long clients wait for the cluster to have a leader. */
    private static final long ELECTION_NANOS = 3_000_000_000L;

    /** How long a client may stay with the front that explains an outage. Its next connection may reach the leader. */
    private static final long OUTAGE_SECONDS = 10;

    private static final long RETRY_MILLIS = 50;
    private static final AttributeKey<Target> CHOSEN_FOR = AttributeKey.valueOf(Relay.class, "chosenFor");

    /**
     * A front to which clients are passed on.
     *
     * @param key the key of its node, see {@link RelayedClients}
     * @param tunnel opens a connection through the port for nodes; empty if the address can be reached directly
     */
    public record Target(InetSocketAddress address, String key, Optional<Supplier<CompletionStage<Channel>>> tunnel) {
        /** Describes a front that can be reached directly. */
        public Target(InetSocketAddress address, String key) {
            this(address, key, Optional.empty());
        }
    }

    /** The fronts that tell clients why this node cannot serve them. */
    public interface Outage {
        /** Returns the front with this name, and opens it if necessary. Must not block. */
        CompletionStage<Target> front(String name);
    }

    private final String name;
    private final Guard guard;
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    private final Channel listener;
    private final Outage outage;

    /** The connections that no longer wait for a leader. */
    private final ChannelGroup passedOn = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    private volatile @Nullable Target leader;
    private volatile long leaderLostNanos = System.nanoTime();

    /**
     * Starts to listen. <b>Blocks</b> until the address is bound.
     *
     * @param name the name of the front that this relay replaces
     * @throws IOException if the address cannot be bound
     */
    public Relay(String name, Guard guard, ServerBootstrap bootstrap, InetSocketAddress address, Outage outage)
            throws IOException {
        this.outage = outage;
        this.name = name;
        this.guard = guard;
        ChannelFuture bound = bootstrap
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        accepted(client);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            Throwable failure = bound.cause();
            throw failure instanceof IOException known ? known : new IOException(String.valueOf(failure), failure);
        }
        listener = bound.channel();
    }

    /** Passes new clients on to this front of the leader, and closes the connections to another front. */
    public void leadTo(@Nullable Target front) {
        Target target = front == null || (front.tunnel().isEmpty() && isOwn(front.address())) ? null : front;
        if (Objects.equals(leader, target)) {
            return;
        }
        leaderLostNanos = System.nanoTime();
        leader = target;
        passedOn.forEach(client -> client.eventLoop().execute(() -> closeIfOutdated(client)));
    }

    private void accepted(Channel client) {
        connections.add(client);
        guard.places()
                .enter(client.remoteAddress(), client::close)
                .ifPresentOrElse(
                        place -> {
                            // The leader checks the password, so this node cannot.
                            place.passwordAccepted();
                            client.closeFuture().addListener(closed -> place.leave());
                            client.pipeline().addLast(new FirstHop(), new Passing(client));
                            route(client, System.nanoTime());
                        },
                        client::close);
    }

    /**
     * Closes the connections of other relays, which still take this node for the leader. The leader would read their
     * header as a request, and its answer would tell the client that it has the wrong port.
     */
    private static final class FirstHop extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf first = (ByteBuf) message;
            if (first.getByte(first.readerIndex()) == RelayedClients.FIRST_BYTE) {
                first.release();
                context.close();
            } else {
                context.fireChannelRead(first);
                context.pipeline().remove(this);
            }
        }
    }

    /** Passes a client on to the leader. Tries again while an election may be under way. */
    private void route(Channel client, long arrivedNanos) {
        if (!client.isActive()) {
            return;
        }
        Target target = leader;
        if (target == null) {
            retry(client, arrivedNanos, leaderLostNanos - arrivedNanos < 0 ? leaderLostNanos : arrivedNanos);
        } else {
            pass(client, target, target, () -> retry(client, arrivedNanos, arrivedNanos));
        }
    }

    private void retry(Channel client, long arrivedNanos, long sinceNanos) {
        if (System.nanoTime() - sinceNanos < ELECTION_NANOS) {
            client.eventLoop().schedule(() -> route(client, arrivedNanos), RETRY_MILLIS, TimeUnit.MILLISECONDS);
            return;
        }
        Target unreachable = leader;
        Future<?> limit = client.eventLoop().schedule(() -> client.close(), OUTAGE_SECONDS, TimeUnit.SECONDS);
        client.closeFuture().addListener(closed -> limit.cancel(false));
        outage.front(name)
                .whenCompleteAsync(
                        (front, failure) -> {
                            if (failure == null) {
                                pass(client, front, unreachable, client::close);
                            } else {
                                client.close();
                            }
                        },
                        client.eventLoop());
    }

    /**
     * Connects a client with a front.
     *
     * @param chosenFor the leader for which this front was chosen
     * @param failed runs if the front cannot be reached
     */
    private void pass(Channel client, Target front, @Nullable Target chosenFor, Runnable failed) {
        CompletionStage<Channel> connected = front.tunnel()
                .map(Supplier::get)
                .orElseGet(() -> Passing.connect(client.eventLoop(), addressFor(client, front)));
        connected.whenCompleteAsync(
                (opened, failure) -> {
                    if (failure != null || !client.isActive() || !Objects.equals(leader, chosenFor)) {
                        if (failure == null) {
                            opened.close();
                        }
                        failed.run();
                        return;
                    }
                    InetAddress from = ((InetSocketAddress) client.remoteAddress()).getAddress();
                    opened.write(Unpooled.wrappedBuffer(RelayedClients.header(front.key(), from)));
                    Passing.join(client, opened);
                    client.attr(CHOSEN_FOR).set(chosenFor);
                    passedOn.add(client);
                    closeIfOutdated(client);
                },
                client.eventLoop());
    }

    /** A front of this node that listens on all addresses must see the one that the client has used. */
    private static InetSocketAddress addressFor(Channel client, Target front) {
        InetSocketAddress address = front.address();
        return address.isUnresolved() || !address.getAddress().isAnyLocalAddress()
                ? address
                : new InetSocketAddress(((InetSocketAddress) client.localAddress()).getAddress(), address.getPort());
    }

    private void closeIfOutdated(Channel client) {
        if (!Objects.equals(leader, client.attr(CHOSEN_FOR).get())) {
            client.close();
        }
    }

    /** Returns whether a connection to this address would reach this relay itself. */
    public boolean isOwn(InetSocketAddress target) {
        InetSocketAddress own = address();
        if (target.isUnresolved()
                || target.getPort() != own.getPort()
                || !own.getAddress().isAnyLocalAddress()) {
            return target.equals(own);
        }
        try {
            return target.getAddress().isLoopbackAddress()
                    || NetworkInterface.getByInetAddress(target.getAddress()) != null;
        } catch (SocketException unknown) {
            return true;
        }
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public InetSocketAddress address() {
        return (InetSocketAddress) listener.localAddress();
    }

    @Override
    public int connections() {
        return connections.size();
    }

    @Override
    public void close(long stepMillis) {
        listener.close().awaitUninterruptibly(stepMillis);
        connections.close().awaitUninterruptibly(stepMillis);
    }
}

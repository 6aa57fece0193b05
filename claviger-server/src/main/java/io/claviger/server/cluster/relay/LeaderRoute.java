package io.claviger.server.cluster.relay;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The route from one port of this node to the leader. It has the node's role, lets clients wait during an election, and
 * closes the connections of a former role. Thread-safe; never blocks.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class LeaderRoute {
    /** How long clients wait for the cluster to have a leader. */
    private static final long ELECTION_WAIT_NANOS = 3_000_000_000L;

    /** How long a failure of TLS counts, unless a call succeeds. A node that is not ready may get no further call. */
    private static final long TLS_FAILURE_NANOS = 30_000_000_000L;

    private static final long RETRY_MILLIS = 50;
    private static final long PROBE_INTERVAL_MILLIS = 500;
    private static final int MIN_CONNECT_MILLIS = 2_000;

    private final EventLoopGroup loops;
    private final boolean forwardsCalls;
    private final int connectMillis;
    private volatile RolePeriod current = new RolePeriod(new ClientPortRole.WithoutLeader());

    /**
     * A new connection to the leader. It has no handler of its own yet, and reads only on demand.
     *
     * @param isToSelf whether this node is the leader
     * @param resultListener is notified whether the leader has responded to a call, or TLS has failed
     */
    public record LeaderChannel(Channel channel, String key, boolean isToSelf, Consumer<Boolean> resultListener) {}

    /** The time in which this node has one role. */
    static final class RolePeriod {
        final ClientPortRole role;

        /** Closed at the end of the period, also those that are added later. */
        final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

        private final long sinceNanos = System.nanoTime();
        private final AtomicBoolean isProbing = new AtomicBoolean();
        private volatile boolean isUnreachable;
        private volatile long tlsFailureEndNanos = sinceNanos;

        RolePeriod(ClientPortRole role) {
            this.role = role;
        }

        private void recordCallResult(boolean resultListener) {
            if (role instanceof ClientPortRole.Following) {
                tlsFailureEndNanos = resultListener ? sinceNanos : System.nanoTime() + TLS_FAILURE_NANOS;
            }
        }
    }

    /** A client that waits for the leader. */
    interface WaitingClient {
        /** Routes the client, or runs {@code retry}. */
        void attempt(RolePeriod period, Runnable retry);

        /** The client's wait has timed out. */
        void giveUp(RolePeriod period);
    }

    /** Creates the route of a node without a leader. Only an HTTP port {@code forwardsCalls}. */
    public LeaderRoute(EventLoopGroup loops, boolean forwardsCalls, Duration electionTimeout) {
        this.connectMillis = (int) Math.max(MIN_CONNECT_MILLIS, electionTimeout.toMillis());
        this.loops = loops;
        this.forwardsCalls = forwardsCalls;
    }

    /** Treats new clients according to this role, and closes the connections that were relayed in the former one. */
    public synchronized void switchTo(ClientPortRole role) {
        RolePeriod former = current;
        if (!former.role.equals(role)) {
            current = new RolePeriod(role);
            former.connections.close();
            startProbing(current);
        }
    }

    /**
     * Returns whether another node leads, and its port cannot be reached, or has lately refused the TLS of this node. Only the
     * former is kept up to date without clients.
     */
    public boolean isBroken() {
        RolePeriod period = current;
        return period.isUnreachable || System.nanoTime() - period.tlsFailureEndNanos < 0;
    }

    /** Returns whether clients get to a leader. */
    public boolean hasLeader() {
        return !(current.role instanceof ClientPortRole.WithoutLeader) && !isBroken();
    }

    ClientPortRole role() {
        return current.role;
    }

    /** Returns whether this node reads its clients' calls in a role, instead of relaying whole connections. */
    boolean forwardsCalls(ClientPortRole role) {
        return forwardsCalls
                && (!(role instanceof ClientPortRole.Following following)
                        || following.leader().takesCalls());
    }

    /**
     * Connects to the leader for a client's HTTP calls. The result is empty if there is no leader in time.
     *
     * @param local the address of this node that the client has used
     * @param isRelayed whether another node has relayed the client. A second hop could form a loop
     */
    public CompletionStage<Optional<LeaderChannel>> openForCalls(InetAddress local, boolean isRelayed) {
        CompletableFuture<Optional<LeaderChannel>> result = new CompletableFuture<>();
        EventLoop loop = loops.next();
        await(loop, new WaitingClient() {
            @Override
            public void attempt(RolePeriod period, Runnable retry) {
                if (!forwardsCalls(period.role)) {
                    giveUp(period);
                } else if (period.role instanceof ClientPortRole.Leading leading) {
                    open(period, leading.self(), retry);
                } else if (period.role instanceof ClientPortRole.Following following && !isRelayed) {
                    open(period, following.leader(), retry);
                } else {
                    retry.run();
                }
            }

            private void open(RolePeriod period, LeaderEndpoint target, Runnable retry) {
                connect(period, target, loop, local, retry, opened -> {
                    opened.pipeline().remove(RelayHandler.class);
                    result.complete(Optional.of(new LeaderChannel(
                            opened,
                            target.key(),
                            period.role instanceof ClientPortRole.Leading,
                            period::recordCallResult)));
                });
            }

            @Override
            public void giveUp(RolePeriod period) {
                result.complete(Optional.empty());
            }
        });
        return result;
    }

    EventLoop nextLoop() {
        return loops.next();
    }

    /** Retries a client's attempt while an election may be under way. */
    void await(EventLoop loop, WaitingClient client) {
        attempt(loop, client, System.nanoTime());
    }

    private void attempt(EventLoop loop, WaitingClient client, long arrivedNanos) {
        RolePeriod tried = current;
        client.attempt(tried, () -> {
            boolean isOutageOlder =
                    tried.role instanceof ClientPortRole.WithoutLeader && tried.sinceNanos - arrivedNanos < 0;
            long waitedNanos = System.nanoTime() - (isOutageOlder ? tried.sinceNanos : arrivedNanos);
            if (waitedNanos < ELECTION_WAIT_NANOS
                    || tried.role instanceof ClientPortRole.Elected
                    || !tried.equals(current)) {
                loop.schedule(() -> attempt(loop, client, arrivedNanos), RETRY_MILLIS, TimeUnit.MILLISECONDS);
            } else {
                client.giveUp(tried);
            }
        });
    }

    /** Opens a connection that ends with the period. {@code connected} runs on the event loop of that connection. */
    void connect(
            RolePeriod period,
            LeaderEndpoint target,
            EventLoop loop,
            InetAddress local,
            Runnable failed,
            Consumer<Channel> connected) {
        dial(period, target, loop, local).whenComplete((opened, failure) -> {
            if (failure != null) {
                startProbing(period);
                failed.run();
                return;
            }
            opened.eventLoop().execute(() -> {
                period.connections.add(opened);
                if (opened.isActive() && period.equals(current)) {
                    connected.accept(opened);
                } else {
                    failed.run();
                }
            });
        });
    }

    private CompletionStage<Channel> dial(RolePeriod period, LeaderEndpoint target, EventLoop loop, InetAddress local) {
        return target.tunnel()
                .map(Supplier::get)
                .orElseGet(() -> RelayHandler.connect(loop, target.address(), local, opening -> {
                    opening.config().setConnectTimeoutMillis(connectMillis);
                    // No client waits for a vanished leader once there is a new one.
                    period.connections.add(opening);
                }));
    }

    private void startProbing(RolePeriod period) {
        if (period.role instanceof ClientPortRole.Following following && period.isProbing.compareAndSet(false, true)) {
            probe(period, following.leader());
        }
    }

    /** Connects to the leader until that succeeds. A node that is not ready gets no clients that would find out. */
    private void probe(RolePeriod period, LeaderEndpoint leader) {
        if (!period.equals(current)) {
            return;
        }
        dial(period, leader, loops.next(), InetAddress.getLoopbackAddress()).whenComplete((opened, failure) -> {
            period.isUnreachable = failure != null;
            if (failure == null) {
                opened.close();
                period.isProbing.set(false);
            } else {
                loops.schedule(() -> probe(period, leader), PROBE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            }
        });
    }
}

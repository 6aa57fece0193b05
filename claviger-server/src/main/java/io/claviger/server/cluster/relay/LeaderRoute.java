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
 * The way from one port of this node to the leader. It has the node's role, lets clients wait during an election, and
 * closes the connections of a former role. Thread-safe; never blocks.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class LeaderRoute {
    /** How long clients wait for the cluster to have a leader. */
    private static final long ELECTION_NANOS = 3_000_000_000L;

    /** How long a failure of TLS counts, unless a call succeeds. A node that is not ready may get no further call. */
    private static final long REFUSAL_NANOS = 30_000_000_000L;

    private static final long RETRY_MILLIS = 50;
    private static final long PROBE_MILLIS = 500;
    private static final int LEAST_CONNECT_MILLIS = 2_000;

    private final EventLoopGroup loops;
    private final boolean forwardsCalls;
    private final int connectMillis;
    private volatile Period current = new Period(new Role.WithoutLeader());

    /**
     * A new connection to the leader. It has no handler of its own yet, and reads only on demand.
     *
     * @param isToSelf whether this node is the leader
     * @param works hears whether the leader has answered a call, or TLS has failed
     */
    public record Opened(Channel channel, String key, boolean isToSelf, Consumer<Boolean> works) {}

    /** The time in which this node has one role. */
    static final class Period {
        final Role role;

        /** Closed at the end of the period, also those that are added later. */
        final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

        private final long sinceNanos = System.nanoTime();
        private final AtomicBoolean isProbing = new AtomicBoolean();
        private volatile boolean isUnreachable;
        private volatile long refusalEndNanos = sinceNanos;

        Period(Role role) {
            this.role = role;
        }

        private void noteCall(boolean works) {
            if (role instanceof Role.Following) {
                refusalEndNanos = works ? sinceNanos : System.nanoTime() + REFUSAL_NANOS;
            }
        }
    }

    /** A client that waits for the leader. */
    interface Waiter {
        /** Passes the client on, or runs {@code again}. */
        void attempt(Period period, Runnable again);

        /** The client has waited for too long. */
        void giveUp(Period period);
    }

    /** Creates the route of a node without a leader. Only an HTTP port {@code forwardsCalls}. */
    public LeaderRoute(EventLoopGroup loops, boolean forwardsCalls, Duration electionTimeout) {
        this.connectMillis = (int) Math.max(LEAST_CONNECT_MILLIS, electionTimeout.toMillis());
        this.loops = loops;
        this.forwardsCalls = forwardsCalls;
    }

    /** Treats new clients according to this role, and closes the connections that were passed on in the former one. */
    public synchronized void switchTo(Role role) {
        Period former = current;
        if (!former.role.equals(role)) {
            current = new Period(role);
            former.connections.close();
            startProbing(current);
        }
    }

    /**
     * Returns whether another node leads, and its port cannot be reached, or has lately refused the TLS of this node. Only the
     * former is kept up to date without clients.
     */
    public boolean isBroken() {
        Period period = current;
        return period.isUnreachable || System.nanoTime() - period.refusalEndNanos < 0;
    }

    /** Returns whether clients get to a leader. */
    public boolean hasLeader() {
        return !(current.role instanceof Role.WithoutLeader) && !isBroken();
    }

    Role role() {
        return current.role;
    }

    /** Returns whether this node reads its clients' calls in a role, instead of relaying whole connections. */
    boolean forwardsCalls(Role role) {
        return forwardsCalls
                && (!(role instanceof Role.Following following)
                        || following.leader().takesCalls());
    }

    /**
     * Connects to the leader for a client's HTTP calls. The result is empty if there is no leader in time.
     *
     * @param local the address of this node that the client has used
     * @param isRelayed whether another node has passed the client on. A second hop could be a circle
     */
    public CompletionStage<Optional<Opened>> openForCalls(InetAddress local, boolean isRelayed) {
        CompletableFuture<Optional<Opened>> result = new CompletableFuture<>();
        EventLoop loop = loops.next();
        await(loop, new Waiter() {
            @Override
            public void attempt(Period period, Runnable again) {
                if (!forwardsCalls(period.role)) {
                    giveUp(period);
                } else if (period.role instanceof Role.Leading leading) {
                    open(period, leading.self(), again);
                } else if (period.role instanceof Role.Following following && !isRelayed) {
                    open(period, following.leader(), again);
                } else {
                    again.run();
                }
            }

            private void open(Period period, Target target, Runnable again) {
                connect(period, target, loop, local, again, opened -> {
                    opened.pipeline().remove(Passing.class);
                    result.complete(Optional.of(
                            new Opened(opened, target.key(), period.role instanceof Role.Leading, period::noteCall)));
                });
            }

            @Override
            public void giveUp(Period period) {
                result.complete(Optional.empty());
            }
        });
        return result;
    }

    EventLoop nextLoop() {
        return loops.next();
    }

    /** Repeats a client's attempt while an election may be under way. */
    void await(EventLoop loop, Waiter waiter) {
        attempt(loop, waiter, System.nanoTime());
    }

    private void attempt(EventLoop loop, Waiter waiter, long arrivedNanos) {
        Period tried = current;
        waiter.attempt(tried, () -> {
            boolean isOutageOlder = tried.role instanceof Role.WithoutLeader && tried.sinceNanos - arrivedNanos < 0;
            long waitedNanos = System.nanoTime() - (isOutageOlder ? tried.sinceNanos : arrivedNanos);
            if (waitedNanos < ELECTION_NANOS || tried.role instanceof Role.Elected || !tried.equals(current)) {
                loop.schedule(() -> attempt(loop, waiter, arrivedNanos), RETRY_MILLIS, TimeUnit.MILLISECONDS);
            } else {
                waiter.giveUp(tried);
            }
        });
    }

    /** Opens a connection that ends with the period. {@code connected} runs on the event loop of that connection. */
    void connect(
            Period period,
            Target target,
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

    private CompletionStage<Channel> dial(Period period, Target target, EventLoop loop, InetAddress local) {
        return target.tunnel()
                .map(Supplier::get)
                .orElseGet(() -> Passing.connect(loop, target.address(), local, opening -> {
                    opening.config().setConnectTimeoutMillis(connectMillis);
                    // No client waits for a vanished leader once there is a new one.
                    period.connections.add(opening);
                }));
    }

    private void startProbing(Period period) {
        if (period.role instanceof Role.Following following && period.isProbing.compareAndSet(false, true)) {
            probe(period, following.leader());
        }
    }

    /** Connects to the leader until that succeeds. A node that is not ready gets no clients that would find out. */
    private void probe(Period period, Target leader) {
        if (!period.equals(current)) {
            return;
        }
        dial(period, leader, loops.next(), InetAddress.getLoopbackAddress()).whenComplete((opened, failure) -> {
            period.isUnreachable = failure != null;
            if (failure == null) {
                opened.close();
                period.isProbing.set(false);
            } else {
                loops.schedule(() -> probe(period, leader), PROBE_MILLIS, TimeUnit.MILLISECONDS);
            }
        });
    }
}

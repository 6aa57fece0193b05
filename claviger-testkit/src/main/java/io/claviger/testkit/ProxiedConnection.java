package io.claviger.testkit;

import io.claviger.testkit.FaultProxy.Direction;
import io.claviger.testkit.FaultProxy.Ending;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.SocketChannel;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A client's connection to the proxy, with the proxy's matching connection to the server. Used by the proxy's single thread only. */
final class ProxiedConnection {
    private final SocketChannel client;
    private final SocketChannel server;
    private final ProxyByteForwarder toServer;
    private final ProxyByteForwarder toClient;
    private boolean started;
    private boolean stopped;
    private boolean incomplete;
    private boolean forgotten;

    ProxiedConnection(SocketChannel client, SocketChannel server, Map<Direction, ProxyFaultState> faults) {
        this.client = client;
        this.server = server;
        this.toServer = new ProxyByteForwarder(this, faultsOf(faults, Direction.TO_SERVER), client, server);
        this.toClient = new ProxyByteForwarder(this, faultsOf(faults, Direction.TO_CLIENT), server, client);
    }

    private static ProxyFaultState faultsOf(Map<Direction, ProxyFaultState> faults, Direction direction) {
        ProxyFaultState found = faults.get(direction);
        if (found == null) {
            throw new IllegalStateException("no faults for " + direction);
        }
        return found;
    }

    void start() {
        client.pipeline().addLast(toServer);
        server.pipeline().addLast(toClient);
        started = true;
        pump();
    }

    /** Returns whether the proxy has stopped forwarding bytes. */
    boolean isStopped() {
        return stopped;
    }

    boolean isClosed() {
        return !client.isOpen() && !server.isOpen();
    }

    long waitingBytes(Direction direction) {
        return (direction == Direction.TO_SERVER ? toServer : toClient).waitingBytes();
    }

    /**
     * Forwards bytes in both directions. Does nothing before both sides are connected, because there is no receiver
     * yet.
     */
    void pump() {
        if (started) {
            toServer.pump();
            toClient.pump();
        }
    }

    long idleNanos() {
        return Math.min(toServer.idleNanos(), toClient.idleNanos());
    }

    /** Loses all further bytes of both directions. */
    void forget() {
        forgotten = true;
        markIncomplete();
    }

    boolean isForgotten() {
        return forgotten;
    }

    void markIncomplete() {
        incomplete = true;
    }

    /** Resets the connection if bytes were lost. TCP never delivers bytes after a gap. */
    void resetIfIncomplete() {
        if (incomplete) {
            reset();
        }
    }

    /** Forwards the end of a stream, after all written bytes. If both directions have ended, closes the connection. */
    void forwardEnd(Channel target) {
        finish((SocketChannel) target);
        if (toServer.ended() && toClient.ended()) {
            stopped = true;
            closeWhenWritten(client);
            closeWhenWritten(server);
            closeAfterGracePeriod();
        }
    }

    void cut(Ending ending) {
        if (ending == Ending.RST) {
            reset();
        } else if (!stopped) {
            stopForwarding();
            finish(client);
            finish(server);
            closeAfterGracePeriod();
        }
    }

    /** Resets both sides at once, without an orderly close. */
    void reset() {
        stopForwarding();
        for (SocketChannel channel : new SocketChannel[] {client, server}) {
            if (channel.isOpen()) {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
            }
            channel.close();
        }
    }

    /** Stops forwarding bytes. All bytes that arrive from now on are read and dropped. */
    private void stopForwarding() {
        stopped = true;
        toServer.drop();
        toClient.drop();
        client.config().setAutoRead(true);
        server.config().setAutoRead(true);
    }

    private static void finish(SocketChannel channel) {
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> channel.shutdownOutput());
    }

    /** Closes a side whose peer has sent all its bytes. With no unread bytes left, this does not cause a reset. */
    void sourceEnded(Channel source) {
        if (stopped) {
            closeWhenWritten(source);
        }
    }

    private static void closeWhenWritten(Channel channel) {
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> channel.close());
    }

    /** Closes both sides after a while, in case a peer never reads or never closes its side. */
    private void closeAfterGracePeriod() {
        client.eventLoop().schedule(this::close, FaultProxy.FAREWELL.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void close() {
        client.close();
        server.close();
    }
}

package io.claviger.server.net;

import io.netty.channel.AbstractServerChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * A server channel without a socket, for connections that another listener has accepted. So a front can start and stop
 * while its port stays bound. Thread-safe.
 */
public final class VirtualServerChannel extends AbstractServerChannel {
    private final ChannelConfig config = new DefaultChannelConfig(this) {
        /** Ignores the options of a listening socket, of which Netty would warn. */
        @Override
        public <T> boolean setOption(ChannelOption<T> option, T value) {
            return true;
        }
    };
    private volatile @Nullable SocketAddress address;
    private volatile boolean closed;

    /** Forwards a connection that has no event loop yet to the front. Closes it if the front has stopped. */
    public void accept(Channel client) {
        eventLoop().execute(() -> {
            if (closed) {
                client.unsafe().closeForcibly();
            } else {
                pipeline().fireChannelRead(client).fireChannelReadComplete();
            }
        });
    }

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return !closed;
    }

    @Override
    public boolean isActive() {
        return !closed && address != null;
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return true;
    }

    @Override
    protected @Nullable SocketAddress localAddress0() {
        return address;
    }

    @Override
    protected void doBind(SocketAddress portAddress) {
        address = portAddress;
    }

    @Override
    protected void doClose() {
        closed = true;
    }

    @Override
    protected void doBeginRead() {
        // Connections arrive only through accept.
    }
}

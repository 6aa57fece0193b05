package io.claviger.server.net;

import io.netty.channel.Channel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.List;

/** A listener whose connections either Netty or Jetty can serve. It needs {@link NettyTransport#newJdkLoop}. */
public final class JdkSocketListener extends NioServerSocketChannel {
    /** Returns the socket of a connection that such a listener has accepted, and that has no event loop. */
    public static SocketChannel socketOf(Channel accepted) {
        return ((AcceptedChannel) accepted).socket;
    }

    @Override
    protected int doReadMessages(List<Object> accepted) throws IOException {
        SocketChannel socket = javaChannel().accept();
        if (socket == null) {
            return 0;
        }
        accepted.add(new AcceptedChannel(this, socket));
        return 1;
    }

    private static final class AcceptedChannel extends NioSocketChannel {
        private final SocketChannel socket;

        AcceptedChannel(Channel listener, SocketChannel socket) {
            super(listener, socket);
            this.socket = socket;
        }
    }
}

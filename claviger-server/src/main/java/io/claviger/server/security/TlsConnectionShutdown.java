package io.claviger.server.security;

import io.netty.channel.Channel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import javax.net.ssl.SSLException;

/**
 * Handles the end of a connection with or without TLS. With TLS, a closing message must be sent before the socket is
 * closed.
 */
@SuppressWarnings("FutureReturnValueIgnored")
public final class TlsConnectionShutdown {
    private TlsConnectionShutdown() {}

    /** Returns whether the event means that the client will send nothing more, over plain TCP or over TLS. */
    public static boolean isInputEnd(Object event) {
        return event == ChannelInputShutdownEvent.INSTANCE || event == SslCloseCompletionEvent.SUCCESS;
    }

    /**
     * Closes the server's sending side. The client sees a regular end of the connection, and the server can still read.
     */
    public static void endOutput(Channel channel, DuplexChannel duplex) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls == null) {
            duplex.shutdownOutput();
        } else {
            tls.closeOutbound().addListener(sent -> duplex.shutdownOutput());
        }
    }

    /**
     * Returns whether a connection failed because of the client: it has left, or its TLS is unusable. Netty reports a socket that is closed at
     * the same moment by an {@link UncheckedIOException}.
     */
    public static boolean isCausedByClient(Throwable failure) {
        return failure instanceof IOException
                || failure instanceof UncheckedIOException
                || (failure instanceof DecoderException && failure.getCause() instanceof SSLException);
    }
}

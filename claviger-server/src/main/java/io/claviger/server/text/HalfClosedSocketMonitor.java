package io.claviger.server.text;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import java.util.concurrent.TimeUnit;

/**
 * Watches a connection whose client has closed its sending side but keeps its lock.
 *
 * <p>When such a connection breaks, or its keep-alive fails, the channel gets no event, because it has stopped reading.
 * So this class checks the state of the socket regularly. That works only with epoll. Elsewhere, the lock is held until
 * its lease ends or a response cannot be sent.
 */
@SuppressWarnings("FutureReturnValueIgnored")
final class HalfClosedSocketMonitor {
    /** The state of a socket whose peer has closed its sending side, as Linux numbers it. */
    private static final int TCP_CLOSE_WAIT = 8;

    private HalfClosedSocketMonitor() {}

    static void watch(TextConnection connection, Channel channel) {
        if (connection.isEnding() || !(channel instanceof EpollSocketChannel epoll)) {
            return;
        }
        if (epoll.tcpInfo().state() != TCP_CLOSE_WAIT) {
            channel.close();
        } else {
            connection.schedule(
                    TextLimits.HALF_CLOSED_CHECK_MILLIS, TimeUnit.MILLISECONDS, () -> watch(connection, channel));
        }
    }
}

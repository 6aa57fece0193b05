package io.claviger.server.http;

import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.claviger.server.limits.RefusedConnectionLimiter;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.internal.HttpConnection;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Creates Jetty's HTTP connections, with these additions:
 *
 * <ul>
 * <li>Each connection needs a slot in the server's connection limit. Without one, it is open for a short time, in
 *     which {@link HttpAccessFilter} reports the limit.
 * <li>Long headers count in the {@link Backlog} until the connection ends, because the parser keeps its buffers.
 * <li>A request must arrive within a time limit. Jetty itself limits only the pause between two bytes.
 * <li>The number of headers is limited. Jetty itself limits only their length.
 * <li>The header {@code Upgrade} is ignored. If a proxy removes the header {@code Connection} that belongs to it, Jetty
 *     would refuse the request.
 * <li>The header {@code X-HTTP-Method-Override} is ignored. Javalin would take the method from it.
 * </ul>
 */
final class LimitedHttpConnectionFactory extends HttpConnectionFactory {
    private static final String SLOT = "claviger.place";
    private static final int USUAL_HEADERS = 10;

    /** The approximate memory of a header, however short it is. */
    private static final int HEADER_BYTES = 150;

    private final ConnectionLimiter connections;
    private final Backlog backlog;
    private final Duration arrivalTimeout;

    /**
     * Creates the factory.
     *
     * @param arrivalTimeout the time from the first byte of a request to its last, and from a new connection to its first
     *     request
     */
    LimitedHttpConnectionFactory(
            HttpConfiguration http, ConnectionLimiter connections, Backlog backlog, Duration arrivalTimeout) {
        super(http);
        this.connections = connections;
        this.backlog = backlog;
        this.arrivalTimeout = arrivalTimeout;
    }

    /** Returns the slot of a connection that this class created; null if the connection is over the limit. */
    static @Nullable Slot slotOf(ConnectionMetaData connection) {
        return (Slot) connection.getAttribute(SLOT);
    }

    @Override
    public Connection newConnection(Connector connector, EndPoint endPoint) {
        return configure(new LimitedConnection(getHttpConfiguration(), connector, endPoint), connector, endPoint);
    }

    private final class LimitedConnection extends HttpConnection {
        private boolean isArriving = true;
        private Scheduler.@Nullable Task arrivalTimer;
        private Backlog.@Nullable ConnectionUsage longHeaders;
        private volatile long longHeaderBytes;
        private volatile @Nullable Slot slot;
        private volatile Scheduler.@Nullable Task refusalTimer;

        LimitedConnection(HttpConfiguration http, Connector connector, EndPoint endPoint) {
            super(http, connector, endPoint);
        }

        @Override
        public void onFillable() {
            super.onFillable();
            startArrivalTimer();
            countHeaders(0);
        }

        /** Counts the longest headers so far: three bytes for each, and a share for each header. */
        private void countHeaders(int number) {
            long bytes = 3L * Math.max(0, getParser().getHeaderLength() - HttpLimits.USUAL_HEADER_BYTES)
                    + (long) HEADER_BYTES * Math.max(0, number - USUAL_HEADERS);
            if (bytes > longHeaderBytes) {
                setLongHeaders(bytes);
            }
        }

        private synchronized void setLongHeaders(long bytes) {
            EndPoint client = getEndPoint();
            if (longHeaders == null) {
                longHeaders = backlog.of(
                        client.getRemoteSocketAddress(), () -> getExecutor().execute(client::close));
            }
            longHeaderBytes = bytes;
            longHeaders.set(client.isOpen() ? bytes : 0);
        }

        @Override
        public void onOpen() {
            EndPoint client = getEndPoint();
            slot = connections
                    .tryAdmit(client.getRemoteSocketAddress(), HttpLimits.NEW_CONNECTION_BYTES, client::close)
                    .orElse(null);
            if (slot != null) {
                setAttribute(SLOT, slot);
            } else if (connections.refusedConnections().tryAdmit()) {
                refusalTimer =
                        getConnector().getScheduler().schedule(client::close, RefusedConnectionLimiter.CLOSE_TIMEOUT);
            } else {
                client.close();
                return;
            }
            startArrivalTimer();
            super.onOpen();
        }

        @Override
        public void onClose(Throwable cause) {
            cancelArrivalTimer();
            setLongHeaders(0);
            if (slot != null) {
                slot.release();
            }
            if (refusalTimer != null) {
                refusalTimer.cancel();
                connections.refusedConnections().release();
            }
            super.onClose(cause);
        }

        private synchronized void beginArrival() {
            isArriving = true;
        }

        /** Most requests arrive in one piece, and need no timer, which would wake the scheduler's thread. */
        private synchronized void startArrivalTimer() {
            if (isArriving && arrivalTimer == null && getEndPoint().isOpen()) {
                arrivalTimer = getConnector()
                        .getScheduler()
                        .schedule(() -> getEndPoint().close(), arrivalTimeout.toMillis(), TimeUnit.MILLISECONDS);
            }
        }

        private synchronized void cancelArrivalTimer() {
            isArriving = false;
            if (arrivalTimer != null) {
                arrivalTimer.cancel();
                arrivalTimer = null;
            }
        }

        @Override
        protected RequestHandler newRequestHandler() {
            return new RequestHandler() {
                private int headers;
                private boolean isUsed;

                @Override
                public void messageBegin() {
                    if (!isRequestBufferEmpty()) {
                        beginArrival();
                    }
                    headers = 0;
                    super.messageBegin();
                }

                @Override
                public void parsedHeader(HttpField field) {
                    countHeader();
                    if (field.getHeader() != HttpHeader.UPGRADE && !field.is("X-HTTP-Method-Override")) {
                        super.parsedHeader(field);
                    }
                }

                @Override
                public void parsedTrailer(HttpField field) {
                    countHeader();
                    super.parsedTrailer(field);
                }

                private void countHeader() {
                    if (++headers > HttpLimits.MAX_HEADERS) {
                        throw new HttpException.RuntimeException(
                                HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431,
                                "more than " + HttpLimits.MAX_HEADERS + " headers");
                    }
                    countHeaders(headers);
                }

                @Override
                public boolean messageComplete() {
                    cancelArrivalTimer();
                    Slot own = slot;
                    if (!isUsed && own != null) {
                        isUsed = true;
                        own.resize(HttpLimits.CONNECTION_BYTES);
                    }
                    return super.messageComplete();
                }
            };
        }
    }
}

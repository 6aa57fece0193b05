package io.claviger.server.http.node;

import io.claviger.server.http.route.ClientDisconnectMonitor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * One call on its way from Jetty to the leader, and its response on the way back. Each side is read only as fast as the
 * other takes the bytes. Confined to the event loop of the leader's connection.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
final class ForwardedCall {
    private final Channel leader;
    private final Request request;
    private final Response response;
    private final Callback callback;
    private final Queue<ByteBuffer> unwritten = new ArrayDeque<>(2);
    private BodyState body = BodyState.NOT_REQUESTED;
    private boolean isLast;
    private boolean hasStatus;
    private boolean isResponseComplete;
    private boolean isWriting;
    private boolean hasEnded;
    private @Nullable Throwable failure;
    private @Nullable ClientDisconnectMonitor disconnectMonitor;

    private enum BodyState {
        NOT_REQUESTED,
        ARRIVING,
        SENT
    }

    /** @param isLast whether the client's connection ends after this call, whatever the leader responds */
    ForwardedCall(Channel leader, Request request, Response response, boolean isLast, Callback callback) {
        this.leader = leader;
        this.request = request;
        this.response = response;
        this.isLast = isLast;
        this.callback = callback;
    }

    void send(Optional<String> certificates) {
        // Jetty has checked the headers.
        HttpHeaders headers =
                DefaultHttpHeadersFactory.headersFactory().withValidation(false).newHeaders();
        request.getHeaders()
                .forEach(field -> headers.add(field.getName(), Objects.requireNonNullElse(field.getValue(), "")));
        headers.remove(ForwardedCertificateHandler.HEADER);
        certificates.ifPresent(value -> headers.set(ForwardedCertificateHandler.HEADER, value));
        HttpRequest head = new DefaultHttpRequest(
                HttpVersion.valueOf(request.getConnectionMetaData().getProtocol()),
                HttpMethod.valueOf(request.getMethod()),
                request.getHttpURI().getPathQuery(),
                headers);
        // The leader must find the end of the body where Jetty has found it.
        boolean isChunked = request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING, "chunked");
        headers.remove(HttpHeader.TRANSFER_ENCODING.asString());
        HttpUtil.setTransferEncodingChunked(head, isChunked);
        isLast |= !HttpUtil.isKeepAlive(head);
        leader.write(head);
        if (!HttpUtil.is100ContinueExpected(head) || (!isChunked && request.getLength() <= 0)) {
            sendBody();
        }
        leader.flush();
        if (ClientDisconnectMonitor.LONG_POLL.equals(request.getHttpURI().getPath())) {
            disconnectMonitor = ClientDisconnectMonitor.observe(
                    request, () -> leader.eventLoop().execute(this::propagateDisconnect));
        }
    }

    /** Makes the leader end its wait. It still responds, because the client may only have closed its sending side. */
    private void propagateDisconnect() {
        if (!hasStatus && failure == null && leader instanceof DuplexChannel socket) {
            isLast = true;
            socket.shutdownOutput();
        }
    }

    private void stopObserving() {
        if (disconnectMonitor != null) {
            disconnectMonitor.cancel();
        }
    }

    private void sendBody() {
        body = BodyState.ARRIVING;
        Content.Sink toLeader = (last, bytes, written) -> {
            ByteBuf copy = Unpooled.copiedBuffer(bytes);
            bytes.position(bytes.limit());
            // If the leader refuses the rest, its response states why.
            leader.writeAndFlush(last ? new DefaultLastHttpContent(copy) : new DefaultHttpContent(copy))
                    .addListener(sent -> written.succeeded());
        };
        Content.copy(request, toLeader, step(() -> body = BodyState.SENT));
    }

    boolean awaitsResponse() {
        return !isResponseComplete && failure == null;
    }

    boolean hasEnded() {
        return hasEnded;
    }

    boolean isLast() {
        return isLast;
    }

    /** Takes a part of the response, and releases it. */
    void received(HttpObject part) {
        if (part instanceof HttpResponse head) {
            if (!HttpStatus.isInformational(head.status().code())) {
                begin(head);
            } else if (body == BodyState.NOT_REQUESTED) {
                sendBody();
            }
        }
        if (part instanceof HttpContent content) {
            if (hasStatus) {
                unwritten.add(ByteBuffer.wrap(ByteBufUtil.getBytes(content.content())));
                isResponseComplete = content instanceof LastHttpContent;
            }
            content.release();
            proceed();
        }
    }

    private void begin(HttpResponse head) {
        stopObserving();
        hasStatus = true;
        response.setStatus(head.status().code());
        HttpFields.Mutable headers = response.getHeaders();
        head.headers()
                .remove(HttpHeader.TRANSFER_ENCODING.asString())
                .remove(HttpHeader.DATE.asString())
                .forEach(field -> headers.add(field.getKey(), field.getValue()));
        isLast |= !HttpUtil.isKeepAlive(head) || body == BodyState.NOT_REQUESTED;
        if (isLast) {
            headers.put(HttpHeader.CONNECTION, "close");
        }
    }

    /** The connection to the leader has ended. Without a whole response, the outcome of the call is unknown. */
    void leaderLost() {
        if (awaitsResponse()) {
            failure = new HttpException.RuntimeException(HttpStatus.SERVICE_UNAVAILABLE_503);
            proceed();
        }
    }

    /** Returns a callback of Jetty that continues this call. */
    private Callback step(Runnable done) {
        Consumer<@Nullable Throwable> next = failed -> leader.eventLoop().execute(() -> {
            done.run();
            if (failed != null && failure == null) {
                failure = failed instanceof HttpException ? failed : new EofException(failed);
            }
            proceed();
        });
        return Callback.from(() -> next.accept(null), next);
    }

    private void proceed() {
        if (!isWriting && failure == null && !unwritten.isEmpty()) {
            isWriting = true;
            ByteBuffer bytes = unwritten.remove();
            response.write(isResponseComplete && unwritten.isEmpty(), bytes, step(() -> isWriting = false));
        }
        leader.config().setAutoRead(unwritten.isEmpty());
        if (hasEnded || isWriting || body == BodyState.ARRIVING || awaitsResponse()) {
            return;
        }
        hasEnded = true;
        if (failure == null) {
            callback.succeeded();
        } else {
            fail(failure);
        }
    }

    private void fail(Throwable cause) {
        stopObserving();
        isLast = true;
        leader.close();
        if (response.isCommitted()) {
            callback.failed(cause);
            return;
        }
        response.reset();
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        int status = cause instanceof HttpException known ? known.getCode() : HttpStatus.BAD_REQUEST_400;
        Response.writeError(request, response, callback, status);
    }
}

package io.claviger.ldlm;

import io.claviger.ServerAddress;
import io.claviger.internal.failure.TlsFailure;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2Exception;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Describes the gRPC status of a failed call in one line.
 *
 * @param refused whether a retry is useless, because of a wrong password, a wrong certificate, or a server of another
 *     protocol
 * @param message the description, which names the server
 */
record GrpcCallFailure(boolean refused, String message) {
    static GrpcCallFailure of(ServerAddress server, Status status) {
        return switch (status.getCode()) {
            case UNAUTHENTICATED, PERMISSION_DENIED ->
                new GrpcCallFailure(true, server + " refuses this client: " + firstLine(status.getDescription()));
            case UNAVAILABLE, UNKNOWN, INTERNAL -> ofConnection(server, status);
            default ->
                new GrpcCallFailure(
                        false,
                        server + " ended the stream: " + status.getCode() + " " + firstLine(status.getDescription()));
        };
    }

    private static GrpcCallFailure ofConnection(ServerAddress server, Status status) {
        Throwable cause = status.getCause();
        String text = firstLine(status.getDescription());
        if (find(cause, UnknownHostException.class) != null || find(cause, UnresolvedAddressException.class) != null) {
            return new GrpcCallFailure(false, server + ": unknown host");
        }
        if (find(cause, ConnectException.class) != null) {
            return new GrpcCallFailure(false, server + " refuses connections; is a server running there?");
        }
        Throwable tls = find(cause, SSLException.class);
        if (tls != null) {
            return new GrpcCallFailure(true, server + ": TLS failed: " + describeTls(tls));
        }
        Throwable http = find(cause, Http2Exception.class);
        String detail = http == null ? text : firstLine(http.getMessage());
        Throwable broken = find(cause, IOException.class);
        String how = broken == null ? text : firstLine(broken.getMessage());
        return switch (TransportFailure.of(detail, how)) {
            case OTHER_PROTOCOL ->
                new GrpcCallFailure(
                        true, server + " does not speak gRPC; is that the port of something else, or of TLS?");
            case BROKEN ->
                new GrpcCallFailure(false, server + " broke the connection; if it speaks TLS, so must this client");
            case OTHER ->
                new GrpcCallFailure(false, server + " is unavailable: " + (how.isEmpty() ? status.getCode() : how));
        };
    }

    private static String describeTls(Throwable tls) {
        Throwable root = tls;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        String text = firstLine(root.getMessage());
        return switch (TlsFailure.of(root)) {
            case PLAIN_TEXT -> "the server does not speak TLS there";
            case UNTRUSTED_CERTIFICATE -> "the server's certificate is not trusted; pass its CA";
            default -> text.isEmpty() ? root.getClass().getSimpleName() : text;
        };
    }

    private static <T extends Throwable> @Nullable Throwable find(@Nullable Throwable from, Class<T> kind) {
        for (Throwable cause = from; cause != null; cause = cause.getCause()) {
            if (kind.isInstance(cause)) {
                return cause;
            }
        }
        return null;
    }

    private static String firstLine(@Nullable String text) {
        return text == null ? "" : text.lines().findFirst().orElse("").strip();
    }
}

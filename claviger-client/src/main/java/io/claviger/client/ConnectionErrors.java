package io.claviger.client;

import io.claviger.ServerAddress;
import io.claviger.client.Connector.Ending;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.internal.failure.TlsFailure;
import io.claviger.wire.ProtocolTexts;
import io.claviger.wire.ProtocolTexts.PasswordRefusal;
import io.claviger.wire.Response;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.Files;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Describes in one line why a connection failed, and how to fix it. */
final class ConnectionErrors {
    /** The type of the first frame that a gRPC server sends, and the position of the type in the frame. */
    private static final int HTTP2_SETTINGS = 4;

    private static final int HTTP2_TYPE_AT = 3;

    /** The size of an HTTP/2 frame header. In a server's first frame, the last five bytes of the header are zero. */
    private static final int HTTP2_HEAD_BYTES = 9;

    private ConnectionErrors() {}

    static Ending whileConnecting(ServerAddress server, Exception failed) {
        if (failed instanceof UnknownHostException || failed instanceof UnresolvedAddressException) {
            return new Ending(false, server + ": unknown host", ConnectFailure.UNKNOWN_HOST).named();
        }
        if (failed instanceof ConnectException) {
            return new Ending(
                            false,
                            refuses(server) + ". Is the server running? Start one with: claviger serve",
                            ConnectFailure.CONNECTION_REFUSED)
                    .named();
        }
        if (server.socket().filter(Files::notExists).isPresent()) {
            return new Ending(false, server + " does not exist. A server prints the path of its socket when it starts")
                    .named();
        }
        return broken(server, failed);
    }

    static String refuses(ServerAddress server) {
        return server + " refuses connections";
    }

    static Ending broken(ServerAddress server, Throwable failed) {
        if (failed instanceof SSLException) {
            return ofTls(server, failed);
        }
        String reason = failed.getMessage() == null ? failed.getClass().getSimpleName() : line(failed.getMessage());
        return failed instanceof IOException
                ? new Ending(false, server + ": the connection is broken: " + reason).named()
                : new Ending(false, server + ": " + reason).named();
    }

    private static Ending ofTls(ServerAddress server, Throwable failed) {
        TlsFailure failure = TlsFailure.of(failed);
        String problem = switch (failure) {
            case EXPIRED_CERTIFICATE -> "the server's certificate has expired. Replace it on the server";
            case UNTRUSTED_CERTIFICATE ->
                "the server's certificate is not trusted. Pass its CA with --tls-ca FILE (in a URL: ca=FILE)";
            case INVALID_CERTIFICATE ->
                "the server's certificate is not accepted: " + certificateProblem(failed)
                        + (server.host().contains("_")
                                ? ". Java refuses a host name with an underscore. Use another name, or the address"
                                : "");
            case CLIENT_CERTIFICATE ->
                "the server asks for a client certificate that it trusts. Pass one with cert=FILE and key=FILE";
            case PLAIN_TEXT -> "the server does not speak TLS there";
            case OTHER -> "TLS failed: " + line(failed.getMessage());
        };
        ConnectFailure reason = failure == TlsFailure.UNTRUSTED_CERTIFICATE
                ? ConnectFailure.UNTRUSTED_CERTIFICATE
                : ConnectFailure.OTHER;
        return Ending.ofUnverifiedPeer(server + ": " + problem, reason).named();
    }

    private static String certificateProblem(Throwable failed) {
        Throwable cause = failed;
        while (!(cause instanceof CertificateException) && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return line(cause.getMessage());
    }

    /** Describes an end that the server has announced. The message lacks the name of the server. */
    static Ending announced(Response.Closed closed) {
        return PasswordRefusal.of(closed)
                .map(refusal -> new Ending(closed.refused(), closed.reason(), ConnectFailure.PASSWORD)
                        .with(refusal == PasswordRefusal.MISSING ? ConnectDetails.NONE : ConnectDetails.WRONG_PASSWORD))
                .orElseGet(() -> new Ending(closed.refused(), closed.reason()));
    }

    /**
     * Describes a connection that the server has closed.
     *
     * @param sentFrame whether the server sent a frame before
     * @param rest the bytes after the last frame
     */
    static Ending closedByServer(ServerAddress server, boolean sentFrame, ByteBuffer rest) {
        // A frame is shorter than 16 MiB at the start of a connection, so its first byte is zero.
        if (sentFrame || (rest.position() > 0 && rest.get(0) == 0)) {
            return new Ending(false, server + " closed the connection").named();
        }
        return rest.position() > 0
                ? otherProtocol(server, rest.duplicate().flip())
                : new Ending(
                                false,
                                server
                                        + " closed the connection. If it speaks TLS, connect with tls=on, or with --tls or"
                                        + " --tls-ca FILE on the command line. If it is in a cluster, there may be no leader now."
                                        + " It may also have too many connections")
                        .named();
    }

    /** Returns whether a server's first bytes are those of gRPC. They could be mistaken for a Claviger frame. */
    static boolean isOtherProtocol(ByteBuffer first) {
        int begin = first.position();
        if (first.remaining() < HTTP2_HEAD_BYTES || first.get(begin + HTTP2_TYPE_AT) != HTTP2_SETTINGS) {
            return false;
        }
        for (int i = HTTP2_TYPE_AT + 1; i < HTTP2_HEAD_BYTES; i++) {
            if (first.get(begin + i) != 0) {
                return false;
            }
        }
        return true;
    }

    /** Describes a server whose first bytes belong to another protocol. */
    static Ending otherProtocol(ServerAddress server, ByteBuffer first) {
        if (ProtocolTexts.isTooManyConnections(first)) {
            return Ending.ofFullServer(
                            server
                                    + " has too many connections, in all or from this host. Close some, or raise its limit of open files")
                    .named();
        }
        return Ending.ofUnverifiedPeer(
                        isOtherProtocol(first)
                                ? server
                                        + " is a port for LDLM's clients. Claviger's own clients use another port, by default "
                                        + ServerAddress.DEFAULT_PORT
                                : server + " does not speak Claviger's protocol. Check the port; the default is "
                                        + ServerAddress.DEFAULT_PORT,
                        ConnectFailure.OTHER)
                .named();
    }

    private static String line(@Nullable String text) {
        return text == null ? "" : text.lines().findFirst().orElse("").strip();
    }
}

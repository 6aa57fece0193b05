package io.claviger.server.http.node;

import io.claviger.server.limits.LogRateLimiter;
import io.claviger.server.limits.RelayedClientRegistry;
import io.claviger.server.security.NodeSecurityGuard;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries a client's certificates from a follower to the leader.
 *
 * <p>The follower lacks the client's private key, so the leader requests no certificate from it in the handshake.
 * Instead, the first call must have a header with the leader's key for nodes, and with certificates that the leader's
 * own client CA accepts. Otherwise this handler closes the connection, as a failed handshake would.
 */
public final class ForwardedCertificateHandler extends Handler.Wrapper {
    static final String HEADER = "Claviger-Client-Certificates";

    private static final Logger log = LoggerFactory.getLogger(ForwardedCertificateHandler.class);

    private final NodeSecurityGuard guard;
    private final byte[] key;
    private final LogRateLimiter refusalWarning = new LogRateLimiter();

    private record Chain(List<? extends Certificate> certificates) {}

    /** Creates the handler of the node with this key. */
    public ForwardedCertificateHandler(NodeSecurityGuard guard, String key) {
        this.guard = guard;
        this.key = key.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the verified certificates of a connection's client, its own first; empty if it has none. */
    public static List<? extends Certificate> of(ConnectionMetaData connection) {
        if (connection.getAttribute(HEADER) instanceof Chain forwarded) {
            return forwarded.certificates();
        }
        EndPoint.SslSessionData tls = connection.getConnection().getEndPoint().getSslSessionData();
        return tls == null || tls.peerCertificates() == null ? List.of() : List.of(tls.peerCertificates());
    }

    /** Returns the value of {@link #HEADER} for the leader with this key. */
    static String header(String key, List<? extends Certificate> chain) {
        try {
            return key + " "
                    + Base64.getEncoder()
                            .encodeToString(factory().generateCertPath(chain).getEncoded());
        } catch (CertificateException unusable) {
            throw new IllegalArgumentException(unusable);
        }
    }

    private static CertificateFactory factory() throws CertificateException {
        return CertificateFactory.getInstance("X.509");
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        ConnectionMetaData connection = request.getConnectionMetaData();
        if (guard.requiresClientCertificate() && of(connection).isEmpty()) {
            try {
                connection.setAttribute(
                        HEADER,
                        verify(Objects.requireNonNullElse(request.getHeaders().get(HEADER), "")));
            } catch (CertificateException | IllegalArgumentException refused) {
                if (refusalWarning.isDue()) {
                    log.warn(
                            "Refused the certificate of {}. Do all nodes have the same --client-ca?",
                            RelayedClientRegistry.describe(connection.getRemoteSocketAddress()));
                }
                connection.getConnection().getEndPoint().close();
                callback.failed(new EofException(refused));
                return true;
            }
            return super.handle(withoutHeader(request), response, callback);
        }
        return super.handle(request, response, callback);
    }

    /** Routes refuse the headers of Claviger that they do not know, and must not see the key. */
    private static Request withoutHeader(Request request) {
        HttpFields headers =
                HttpFields.build(request.getHeaders()).remove(HEADER).asImmutable();
        return new Request.Wrapper(request) {
            @Override
            public HttpFields getHeaders() {
                return headers;
            }
        };
    }

    private Chain verify(String header) throws CertificateException {
        String[] parts = header.split(" ", 2);
        if (parts.length < 2 || !MessageDigest.isEqual(key, parts[0].getBytes(StandardCharsets.UTF_8))) {
            throw new CertificateException("no node has sent the certificate");
        }
        List<? extends Certificate> chain = factory()
                .generateCertPath(new ByteArrayInputStream(Base64.getDecoder().decode(parts[1])))
                .getCertificates();
        guard.checkClient(chain);
        return new Chain(chain);
    }
}

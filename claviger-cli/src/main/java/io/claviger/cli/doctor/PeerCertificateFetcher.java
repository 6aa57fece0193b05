package io.claviger.cli.doctor;

import io.claviger.ServerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/** Gets the certificate of a server, also if it cannot be trusted. Sends nothing but the handshake. */
final class PeerCertificateFetcher implements X509TrustManager {
    private final AtomicReference<X509Certificate> seen = new AtomicReference<>();

    private PeerCertificateFetcher() {}

    /** Returns the certificate; empty if the server does not send one. <b>Blocks</b> for twice the timeout at most. */
    static Optional<X509Certificate> of(ServerAddress server, int timeoutMillis) {
        PeerCertificateFetcher peer = new PeerCertificateFetcher();
        try (Socket plain = new Socket()) {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {peer}, null);
            plain.connect(new InetSocketAddress(server.host(), server.port()), timeoutMillis);
            plain.setSoTimeout(timeoutMillis);
            try (SSLSocket socket =
                    (SSLSocket) context.getSocketFactory().createSocket(plain, server.host(), server.port(), true)) {
                socket.startHandshake();
            }
        } catch (IOException | GeneralSecurityException refused) {
            // The server may have sent its certificate before.
        }
        return Optional.ofNullable(peer.seen.get());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind) {
        seen.set(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind) {
        throw new UnsupportedOperationException();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}

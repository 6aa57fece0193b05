package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.Pem;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS contexts for connections between nodes. Both sides need a certificate of the nodes' CA. New connections follow
 * changes of the files, and existing ones continue. Thread-safe.
 */
public final class NodeTls {
    private static final Logger log = LoggerFactory.getLogger(NodeTls.class);

    final TlsFiles names;
    final FollowedFiles<Contexts> files;

    record Contexts(
            SslContext accept,
            SslContext connect,
            SslContext forward,
            Instant validUntil,
            Instant authorityValidUntil) {}

    private NodeTls(TlsFiles names) throws BadSecurityFileException {
        this.names = names;
        files = new FollowedFiles<>(
                names,
                NodeTls::parse,
                log,
                next -> log.info(
                        "The port for nodes has reloaded its CA and its certificate, valid until {}",
                        next.validUntil()));
    }

    /**
     * Reads the files.
     *
     * @throws BadSecurityFileException if they cannot be used
     */
    public static NodeTls of(Path certificate, Path key, Path authority) throws BadSecurityFileException {
        return new NodeTls(new TlsFiles(certificate, key, authority, false, TlsFiles.NODE_CA));
    }

    private static Contexts parse(TlsFiles files, TlsFiles.Content content) throws BadSecurityFileException {
        X509Certificate[] chain =
                new Pem(TlsFiles.CERTIFICATE, files.certificate(), content.certificate()).certificates();
        PrivateKey key = new Pem(TlsFiles.KEY, files.key(), content.key()).privateKey(chain[0]);
        X509Certificate[] authority = files.authorities(content);
        try {
            return new Contexts(
                    build(SslContextBuilder.forServer(key, chain).clientAuth(ClientAuth.REQUIRE), authority),
                    build(
                            SslContextBuilder.forClient()
                                    .keyManager(key, chain)
                                    .endpointIdentificationAlgorithm("HTTPS"),
                            authority),
                    build(SslContextBuilder.forClient().endpointIdentificationAlgorithm(null), authority),
                    TlsContexts.end(chain),
                    TlsContexts.end(authority));
        } catch (SSLException | IllegalArgumentException unusable) {
            throw new BadSecurityFileException(
                    TlsFiles.CERTIFICATE, files.certificate(), "cannot be used: " + unusable.getMessage());
        }
    }

    private static SslContext build(SslContextBuilder builder, X509Certificate[] authority) throws SSLException {
        return builder.trustManager(authority)
                .sslProvider(SslProvider.JDK)
                .protocols(TlsContexts.PROTOCOLS)
                .build();
    }

    /** Returns the context for a connection that another node opens. */
    public SslContext accept() {
        return files.current().accept();
    }

    /** Returns the context for a connection to another node, whose certificate must name its host. */
    public SslContext connect() {
        return files.current().connect();
    }

    /** Checks the files. A change takes effect when two checks in a row find it. <b>Blocks</b> to read them. */
    public void look() {
        files.look();
    }
}

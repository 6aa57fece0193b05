package io.claviger.server.cluster.port;

import io.claviger.server.ClusterConfig;
import io.claviger.server.log.ExplainedException;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.Pem;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;

/**
 * The TLS contexts for connections between nodes. Both sides need a certificate of the same authority.
 *
 * @param accept the context for connections that other nodes open
 * @param connect the context for connections to other nodes, whose certificates must name their hosts
 */
public record NodeTls(SslContext accept, SslContext connect) {
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    public static NodeTls of(ClusterConfig.NodeTls files) throws IOException {
        try {
            X509Certificate[] chain =
                    Pem.read("TLS certificate", files.certificate()).certificates();
            PrivateKey key = Pem.read("TLS key", files.key()).privateKey(chain[0]);
            X509Certificate[] authority = Pem.read("node CA", files.authority()).certificates();
            return new NodeTls(
                    SslContextBuilder.forServer(key, chain)
                            .clientAuth(ClientAuth.REQUIRE)
                            .trustManager(authority)
                            .sslProvider(SslProvider.JDK)
                            .protocols(PROTOCOLS)
                            .build(),
                    SslContextBuilder.forClient()
                            .keyManager(key, chain)
                            .trustManager(authority)
                            .endpointIdentificationAlgorithm("HTTPS")
                            .sslProvider(SslProvider.JDK)
                            .protocols(PROTOCOLS)
                            .build());
        } catch (BadSecurityFileException unusable) {
            throw new ExplainedException(String.valueOf(unusable.getMessage()), unusable);
        }
    }
}

package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The part of a {@link ConnectionSecurityGuard} that only a node of a cluster has: TLS towards the other nodes. Thread-safe. */
public final class NodeSecurityGuard {
    private static final Logger log = LoggerFactory.getLogger(NodeSecurityGuard.class);

    private final @Nullable ReloadingTls clientTls;
    private final @Nullable NodeTls peerTls;
    private final @Nullable SslContext loopbackTls;
    private final @Nullable TlsFiles files;
    private final TlsHandshakeExecutor handshakes;
    private final boolean isVerifiable;
    private final Optional<String> warning;

    NodeSecurityGuard(
            Security security,
            @Nullable NodeTls peerTls,
            @Nullable ReloadingTls clientTls,
            TlsHandshakeExecutor handshakes)
            throws BadSecurityFileException {
        Optional<Path> authority = Optional.ofNullable(peerTls).map(tls -> tls.paths.clientCa());
        this.warning = NodeCaValidator.check(security, authority);
        this.files = security.tls();
        this.handshakes = handshakes;
        this.clientTls = clientTls;
        this.peerTls = peerTls;
        this.loopbackTls = clientTls != null && peerTls == null ? trustingThisMachine() : null;
        this.isVerifiable =
                files == null || peerTls == null || files.certificate().equals(peerTls.paths.certificate());
        if (clientTls != null && peerTls != null) {
            clientTls.files.require(changed -> NodeCaValidator.check(security, authority));
            peerTls.files.require(changed -> NodeCaValidator.check(security, authority));
        }
        warning.ifPresent(log::warn);
    }

    /** Without a CA, all nodes are on this machine, and any process there counts as a node. */
    private static SslContext trustingThisMachine() {
        try {
            return SslContextBuilder.forClient()
                    .trustManager(InsecureTrustManagerFactory.INSTANCE)
                    .endpointIdentificationAlgorithm(null)
                    .sslProvider(SslProvider.JDK)
                    .protocols(TlsContexts.PROTOCOLS)
                    .build();
        } catch (SSLException missing) {
            throw new IllegalStateException("every Java runtime has TLS", missing);
        }
    }

    /** Returns the certificates of the port for nodes; empty if it has none. */
    public Optional<NodeTls> tls() {
        return Optional.ofNullable(peerTls);
    }

    /**
     * Returns a warning that names who could bypass the checks of clients by acting as a node, with the remedy; empty
     * if nobody can.
     */
    public Optional<String> warning() {
        return warning;
    }

    /** Returns false if clients get another certificate than nodes, which only an embedded server can arrange. */
    public boolean isVerifiableByNodes() {
        return isVerifiable;
    }

    /** Returns whether clients need a certificate. */
    public boolean requiresClientCertificate() {
        return files != null && files.requiresClientCertificate();
    }

    /**
     * Returns the TLS of a connection to the leader's HTTP port; empty if that has none. Any certificate of the nodes' CA
     * is accepted, because the port may be bound to an address that the certificate does not name.
     *
     * @param leader identifies the leader's process, so that its TLS sessions are resumed
     */
    public Optional<SslHandler> tlsToLeader(Channel channel, String leader) {
        SslContext context =
                clientTls != null && peerTls != null ? peerTls.files.current().forward() : loopbackTls;
        // A name without a dot is not sent.
        String session = "leader" + Integer.toHexString(leader.hashCode());
        return Optional.ofNullable(context)
                .map(tls -> tls.newHandler(channel.alloc(), session, 1, handshakes.of(channel)));
    }

    /** Checks the certificates that a client has presented to a follower, as a handshake with this node would. */
    public void checkClient(List<? extends Certificate> chain) throws CertificateException {
        if (clientTls == null || chain.isEmpty()) {
            throw new CertificateException("there is no certificate");
        }
        clientTls
                .files
                .current()
                .checkClient(chain.stream().map(X509Certificate.class::cast).toArray(X509Certificate[]::new));
    }
}

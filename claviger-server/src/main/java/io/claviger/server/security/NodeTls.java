package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.PemFile;
import io.claviger.tls.UnexpiredTrustManager;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS contexts for connections between nodes. Both sides need a certificate of the nodes' CA. New connections use
 * the reloaded files, and existing ones continue. Thread-safe.
 */
public final class NodeTls {
    private static final int HANDSHAKE_BYTES = 128 * 1024;
    private static final Logger log = LoggerFactory.getLogger(NodeTls.class);

    final TlsFiles paths;
    final TlsFileReloader<Contexts> files;

    record Contexts(
            SslContext accept,
            SslContext connect,
            SslContext forward,
            Instant validUntil,
            Instant authorityValidUntil) {}

    private NodeTls(TlsFiles paths) throws BadSecurityFileException {
        this.paths = paths;
        files = new TlsFileReloader<>(
                paths,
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
                new PemFile(TlsFiles.CERTIFICATE, files.certificate(), content.certificate()).certificates();
        PrivateKey key = new PemFile(TlsFiles.KEY, files.key(), content.key()).privateKey(chain[0]);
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
                    TlsContexts.earliestExpiry(chain),
                    TlsContexts.earliestExpiry(authority));
        } catch (SSLException | IllegalArgumentException unusable) {
            throw new BadSecurityFileException(
                    TlsFiles.CERTIFICATE, files.certificate(), "cannot be used: " + unusable.getMessage());
        }
    }

    private static SslContext build(SslContextBuilder builder, X509Certificate[] authority) throws SSLException {
        return builder.trustManager(new UnexpiredTrustManager(authority))
                .sslProvider(SslProvider.JDK)
                .protocols(TlsContexts.PROTOCOLS)
                .build();
    }

    /** Warns unless the certificate is valid for all nodes. From now on, files that work are not replaced by files that do not. */
    public void checkFor(String ownHost, Collection<String> allHosts) {
        allHosts.stream()
                .distinct()
                .flatMap(host -> handshakeProblem(files.current(), host).stream())
                .findFirst()
                .ifPresent(problem -> log.warn("TLS certificate file {}: {}", paths.certificate(), problem));
        files.require(changed -> {
            Optional<String> problem = handshakeProblem(parse(paths, changed), ownHost);
            if (problem.isPresent()
                    && handshakeProblem(files.current(), ownHost).isEmpty()) {
                throw new BadSecurityFileException(TlsFiles.CERTIFICATE, paths.certificate(), problem.get());
            }
        });
    }

    /** Makes a handshake between two nodes with the same files, in memory. Returns why it fails. */
    private static Optional<String> handshakeProblem(Contexts contexts, String host) {
        // Without a port, no earlier session is resumed.
        SSLEngine client = contexts.connect().newEngine(ByteBufAllocator.DEFAULT, host, -1);
        SSLEngine server = contexts.accept().newEngine(ByteBufAllocator.DEFAULT);
        ByteBuffer toServer = ByteBuffer.allocate(HANDSHAKE_BYTES);
        ByteBuffer toClient = ByteBuffer.allocate(HANDSHAKE_BYTES);
        try {
            boolean hasProgressed = true;
            while (hasProgressed) {
                hasProgressed = step(client, toClient, toServer);
                hasProgressed |= step(server, toServer, toClient);
            }
            return Optional.empty();
        } catch (SSLException refused) {
            return Optional.of(
                    "a node at " + host + " would be refused, because " + PeerTlsErrorFormatter.explain(refused));
        }
    }

    /** Returns false if one side of a handshake has nothing to do. */
    private static boolean step(SSLEngine side, ByteBuffer in, ByteBuffer out) throws SSLException {
        Runnable task = side.getDelegatedTask();
        if (task != null) {
            task.run();
        }
        int bytes = side.wrap(ByteBuffer.allocate(0), out).bytesProduced();
        bytes += side.unwrap(in.flip(), ByteBuffer.allocate(side.getSession().getApplicationBufferSize()))
                .bytesConsumed();
        in.compact();
        return task != null || bytes > 0;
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
    public void reloadIfChanged() {
        files.reloadIfChanged();
    }
}

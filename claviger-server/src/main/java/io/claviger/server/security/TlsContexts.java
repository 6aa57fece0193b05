package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.PemFile;
import io.claviger.tls.UnexpiredTrustManager;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS contexts for the current content of the files.
 *
 * @param text the context for the text, native and HTTP fronts
 * @param grpc the context for the gRPC front
 * @param certificate the server's certificate
 * @param validUntil when the first certificate of its chain expires
 * @param clients checks the certificates of clients; null if they need none
 * @param clientCaValidUntil when the first certificate of the client CA file expires; empty without that file
 */
record TlsContexts(
        SslContext text,
        SslContext grpc,
        X509Certificate certificate,
        Instant validUntil,
        @Nullable X509TrustManager clients,
        Optional<Instant> clientCaValidUntil) {
    private static final Logger log = LoggerFactory.getLogger(TlsContexts.class);

    /** The allowed versions. Older versions are insecure (RFC 8996). */
    static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

    void checkClient(X509Certificate[] chain) throws CertificateException {
        Objects.requireNonNull(clients)
                .checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
    }

    static TlsContexts of(TlsFiles files, TlsFiles.Content content) throws BadSecurityFileException {
        X509Certificate[] chain =
                new PemFile(TlsFiles.CERTIFICATE, files.certificate(), content.certificate()).certificates();
        PrivateKey key = new PemFile(TlsFiles.KEY, files.key(), content.key()).privateKey(chain[0]);
        SslContextBuilder text = SslContextBuilder.forServer(key, chain).sslProvider(SslProvider.JDK);
        SslContextBuilder grpc = GrpcSslContexts.configure(SslContextBuilder.forServer(key, chain), SslProvider.JDK);
        X509Certificate[] authorities = files.authorities(content);
        X509TrustManager clients = !files.requiresClientCertificate()
                ? null
                : files.clientCa() == null ? trustingSystemCas() : new UnexpiredTrustManager(authorities);
        if (clients != null) {
            text.trustManager(clients).clientAuth(ClientAuth.REQUIRE);
            grpc.trustManager(clients).clientAuth(ClientAuth.REQUIRE);
        }
        warnOfDates(files.certificate(), chain[0]);
        try {
            return new TlsContexts(
                    text.protocols(PROTOCOLS).build(),
                    grpc.protocols(PROTOCOLS).build(),
                    chain[0],
                    earliestExpiry(chain),
                    clients,
                    authorities.length == 0 ? Optional.empty() : Optional.of(earliestExpiry(authorities)));
        } catch (SSLException | IllegalArgumentException unusable) {
            throw new BadSecurityFileException(
                    TlsFiles.CERTIFICATE, files.certificate(), "cannot be used: " + unusable.getMessage());
        }
    }

    private static X509TrustManager trustingSystemCas() {
        try {
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init((KeyStore) null);
            return (X509TrustManager) trust.getTrustManagers()[0];
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("every Java runtime has CAs that it trusts", missing);
        }
    }

    /**
     * Logs a warning if the certificate is not valid at this time. The server still starts, because clients decide
     * which certificates they accept.
     */
    private static void warnOfDates(Path file, X509Certificate certificate) {
        try {
            certificate.checkValidity();
        } catch (CertificateExpiredException expired) {
            log.warn("TLS certificate file {}: expired at {}", file, earliestExpiry(certificate));
        } catch (CertificateNotYetValidException early) {
            log.warn("TLS certificate file {}: is not valid yet", file);
        }
    }

    /** Returns when the first of these certificates expires. */
    @SuppressWarnings("JavaUtilDate") // X509Certificate returns a java.util.Date.
    static Instant earliestExpiry(X509Certificate... certificates) {
        return Stream.of(certificates)
                .map(each -> each.getNotAfter().toInstant())
                .min(Instant::compareTo)
                .orElseThrow();
    }
}

package io.claviger.client;

import io.claviger.ServerAddress;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.KeyStoreFactory;
import io.claviger.tls.PemFile;
import io.claviger.tls.UnexpiredTrustManager;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Creates the JDK's TLS objects from PEM files. */
final class ClientTlsFactory {
    /** Older versions are broken (RFC 8996). */
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    private ClientTlsFactory() {}

    /**
     * Creates the TLS context of a client.
     *
     * @throws IllegalArgumentException if a file cannot be used; the message is one line that names the file
     */
    static SSLContext context(Optional<Path> ca, Optional<Path> certificate, Optional<Path> key) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(identity(certificate, key), trusted(ca), null);
            return context;
        } catch (BadSecurityFileException bad) {
            throw new IllegalArgumentException(bad.getMessage(), bad);
        } catch (GeneralSecurityException | IOException unusable) {
            throw new IllegalArgumentException("TLS cannot be used: " + unusable.getMessage(), unusable);
        }
    }

    /** Returns an engine that checks the server's name. */
    static SSLEngine engine(SSLContext context, ServerAddress server) {
        SSLEngine engine = context.createSSLEngine(server.host(), server.port());
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(PROTOCOLS);
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        return engine;
    }

    private static KeyManager @Nullable [] identity(Optional<Path> certificate, Optional<Path> key)
            throws BadSecurityFileException, GeneralSecurityException, IOException {
        if (certificate.isEmpty() || key.isEmpty()) {
            return null;
        }
        X509Certificate[] chain =
                PemFile.read("client certificate", certificate.get()).certificates();
        return KeyStoreFactory.managers(PemFile.read("client key", key.get()).privateKey(chain[0]), chain);
    }

    /** Returns null if no CA is set. Then the client trusts the CAs that this Java installation trusts. */
    private static TrustManager @Nullable [] trusted(Optional<Path> ca) throws BadSecurityFileException {
        if (ca.isEmpty()) {
            return null;
        }
        return new TrustManager[] {
            new UnexpiredTrustManager(PemFile.read("CA", ca.get()).certificates())
        };
    }
}

package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.netty.handler.ssl.SslContext;
import java.security.cert.X509Certificate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS contexts of the ports for clients, which are reloaded when the files change.
 *
 * <p>Each content of the files gets its own contexts, and so its own TLS sessions. So a client whose certificate is no
 * longer trusted cannot resume an earlier session. Existing connections continue.
 */
final class ReloadingTls {
    private static final Logger log = LoggerFactory.getLogger(ReloadingTls.class);

    final TlsFileReloader<TlsContexts> files;
    private final SslContext text;
    private final SslContext grpc;

    /**
     * Reads the files.
     *
     * @throws BadSecurityFileException if the files cannot be used
     */
    ReloadingTls(TlsFiles paths) throws BadSecurityFileException {
        this.files = new TlsFileReloader<>(
                paths,
                TlsContexts::of,
                log,
                next -> log.info(
                        "TLS certificate reloaded from {}, valid until {}", paths.certificate(), next.validUntil()));
        this.text = new ReloadingSslContext(() -> files.current().text());
        this.grpc = new ReloadingSslContext(() -> files.current().grpc());
    }

    SslContext text() {
        return text;
    }

    SslContext grpc() {
        return grpc;
    }

    /** Returns the certificate for new connections. */
    X509Certificate certificate() {
        return files.current().certificate();
    }

    /** Checks the files for changes. Must be called regularly. */
    void reloadIfChanged() {
        files.reloadIfChanged();
    }
}

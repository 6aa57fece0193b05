package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.netty.handler.ssl.SslContext;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS contexts that follow changes of the TLS files. Each check compares the whole content of the files, because
 * timestamps and lengths miss some changes, such as those of links. Changed files are used only if the next check finds
 * the same content. So a certificate and a key that are replaced one after the other are not read in between. If new
 * files cannot be used, this is logged once and the previous contexts stay.
 *
 * <p>Each content of the files gets its own contexts, and so its own TLS sessions. So a client whose certificate is no
 * longer trusted cannot resume an earlier session. Existing connections continue.
 */
final class ReloadingTls {
    private static final Logger log = LoggerFactory.getLogger(ReloadingTls.class);

    private final TlsFiles files;
    private final SslContext text;
    private final SslContext grpc;
    private volatile TlsContexts current;

    /** The result of the last check: the content of the files, or the error message. */
    private Object seen;

    /** The last result that was either used or refused. */
    private Object decided;

    /**
     * Reads the files.
     *
     * @throws BadSecurityFileException if the files cannot be used
     */
    ReloadingTls(TlsFiles files) throws BadSecurityFileException {
        TlsFiles.Content content = files.read();
        this.files = files;
        this.current = TlsContexts.of(files, content);
        this.decided = content;
        this.seen = decided;
        this.text = new FollowingSslContext(() -> current.text());
        this.grpc = new FollowingSslContext(() -> current.grpc());
    }

    SslContext text() {
        return text;
    }

    SslContext grpc() {
        return grpc;
    }

    /** Returns the certificate for new connections. */
    X509Certificate certificate() {
        return current.certificate();
    }

    /**
     * Checks the files for changes. Must be called regularly. Never throws, because a scheduler would then stop the
     * calls.
     */
    synchronized void look() {
        try {
            lookOnce();
        } catch (RuntimeException broken) {
            log.error("The TLS files cannot be checked for changes", broken);
        }
    }

    private void lookOnce() {
        Object found = contentOrProblem();
        boolean settled = found.equals(seen);
        seen = found;
        if (!settled || found.equals(decided)) {
            return;
        }
        decided = found;
        if (found instanceof TlsFiles.Content content) {
            use(content);
        } else {
            refuse(found);
        }
    }

    private Object contentOrProblem() {
        try {
            return files.read();
        } catch (BadSecurityFileException bad) {
            return String.valueOf(bad.getMessage());
        }
    }

    private void use(TlsFiles.Content content) {
        try {
            current = TlsContexts.of(files, content);
            log.info("TLS certificate reloaded from {}, valid until {}", files.certificate(), current.validUntil());
        } catch (BadSecurityFileException bad) {
            refuse(bad.getMessage());
        }
    }

    private static void refuse(@Nullable Object problem) {
        log.warn("{}. Keeping the previous certificate", problem);
    }
}

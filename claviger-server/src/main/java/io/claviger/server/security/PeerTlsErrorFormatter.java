package io.claviger.server.security;

import io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Translates a failed handshake with another node into its cause and remedy. */
public final class PeerTlsErrorFormatter {
    private PeerTlsErrorFormatter() {}

    /** Returns the part of a message that follows the name of the other node. */
    public static String explain(SSLException failure) {
        String message = String.valueOf(failure.getMessage());
        if (has(failure, CertificateExpiredException.class)) {
            return "its certificate has expired. Renew it, for example with: claviger certs renew";
        }
        if (has(failure, CertificateNotYetValidException.class)) {
            return "its certificate is not valid yet. Compare the clocks of the nodes";
        }
        if (has(failure, CertPathBuilderException.class) || has(failure, CertPathValidatorException.class)) {
            return "its certificate is not signed by a CA in this node's --node-ca. Give all nodes the same CAs";
        }
        if (failure instanceof NotSslRecordException) {
            return "it does not use TLS. Start all nodes with --node-ca";
        }
        // Java has no types for the other causes.
        if (message.contains("Extended key usage")) {
            return "its certificate needs the extended key usages serverAuth and clientAuth";
        }
        if (has(failure, CertificateException.class)
                && message.matches("(.* )?No (subject alternative|name matching).*")) {
            return "its certificate does not name its host. Issue one for all hosts, for example with: claviger certs renew HOST...";
        }
        if (message.matches(".*Received fatal alert: .*(certificate|unknown_ca).*")) {
            return "it refuses the certificate of this node (" + message
                    + "). To find out why, run on this host: claviger doctor";
        }
        return message;
    }

    private static boolean has(@Nullable Throwable failure, Class<? extends Throwable> cause) {
        return failure != null && (cause.isInstance(failure) || has(failure.getCause(), cause));
    }
}

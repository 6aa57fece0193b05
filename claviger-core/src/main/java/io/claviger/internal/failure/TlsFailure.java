package io.claviger.internal.failure;

import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;

/**
 * The reason why TLS failed in a client. The JDK and Netty report most reasons only in their messages. Only this class
 * parses them.
 */
public enum TlsFailure {
    /** The server's certificate has expired. */
    EXPIRED_CERTIFICATE,
    /** No CA that the client trusts has signed the server's certificate. */
    UNTRUSTED_CERTIFICATE,
    /** The server's certificate has another defect, such as the wrong host name. */
    INVALID_CERTIFICATE,
    /** The client sent no certificate, or one that the server does not accept. */
    CLIENT_CERTIFICATE,
    /** The server does not speak TLS. */
    PLAIN_TEXT,
    /** Any other reason. */
    OTHER;

    /** Returns the reason of an {@code SSLException}. */
    public static TlsFailure of(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException) {
                return EXPIRED_CERTIFICATE;
            }
        }
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String text = String.valueOf(cause.getMessage());
            if (text.contains("unable to find valid certification path") || text.contains("does not chain")) {
                return UNTRUSTED_CERTIFICATE;
            }
            if (text.contains("certificate_required") || text.contains("bad_certificate")) {
                return CLIENT_CERTIFICATE;
            }
            if (text.contains("nrecognized SSL message") || text.contains("not an SSL/TLS record")) {
                return PLAIN_TEXT;
            }
            if (cause instanceof CertificateException) {
                return INVALID_CERTIFICATE;
            }
        }
        return OTHER;
    }
}

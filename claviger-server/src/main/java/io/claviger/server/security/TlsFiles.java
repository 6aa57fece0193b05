package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.PemFile;
import io.claviger.tls.SmallFileReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/**
 * The files for the server's certificate and for checking client certificates.
 *
 * @param certificate the server's certificate
 * @param key the server's private key
 * @param clientCa the authorities that sign client certificates; null if clients need no certificate, or if
 *     {@code systemAuthorities} is set
 * @param systemAuthorities whether client certificates must be signed by an authority which this Java runtime trusts
 * @param caName the name of {@code clientCa} in messages
 */
record TlsFiles(Path certificate, Path key, @Nullable Path clientCa, boolean systemAuthorities, String caName) {
    static final String CERTIFICATE = "TLS certificate";
    static final String KEY = "TLS key";
    static final String CLIENT_CA = "client CA";
    static final String NODE_CA = "node CA";

    TlsFiles(Path certificate, Path key, @Nullable Path clientCa, boolean systemAuthorities) {
        this(certificate, key, clientCa, systemAuthorities, CLIENT_CA);
    }

    /**
     * The content of the files, with each byte as one character.
     *
     * @param clientCa null if there is no such file
     */
    record Content(String certificate, String key, @Nullable String clientCa) {
        /** The default text of a record would contain the key. */
        @Override
        public String toString() {
            return "Content";
        }
    }

    /** Returns whether clients need a certificate. */
    boolean requiresClientCertificate() {
        return clientCa != null || systemAuthorities;
    }

    Content read() throws BadSecurityFileException {
        Path ca = clientCa;
        return new Content(text(CERTIFICATE, certificate), text(KEY, key), ca == null ? null : text(caName, ca));
    }

    /** Returns the certificates in {@link #clientCa}; none without that file. */
    X509Certificate[] authorities(Content content) throws BadSecurityFileException {
        String text = content.clientCa();
        return clientCa == null || text == null
                ? new X509Certificate[0]
                : new PemFile(caName, clientCa, text).certificates();
    }

    private static String text(String what, Path file) throws BadSecurityFileException {
        return new String(SmallFileReader.read(what, file), StandardCharsets.ISO_8859_1);
    }
}

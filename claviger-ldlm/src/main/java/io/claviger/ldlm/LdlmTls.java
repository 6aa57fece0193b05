package io.claviger.ldlm;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The files for a TLS connection, all in PEM format and all optional. Immutable.
 *
 * @param certFile the client's certificate, for servers that require one; empty = none
 * @param keyFile the private key of the certificate, present if the certificate is
 * @param caFile the CA that signs the server's certificate; empty = the CAs that this Java
 *     runtime trusts
 */
public record LdlmTls(Optional<Path> certFile, Optional<Path> keyFile, Optional<Path> caFile) {
    /** TLS without a client certificate, with the CAs that this Java runtime trusts. */
    public static final LdlmTls SYSTEM = new LdlmTls(Optional.empty(), Optional.empty(), Optional.empty());

    /**
     * Checks that the certificate and its key are both present or both missing.
     *
     * @throws IllegalArgumentException if only one of them is present
     */
    public LdlmTls {
        if (certFile.isPresent() != keyFile.isPresent()) {
            throw new IllegalArgumentException("a client certificate and its key go together, but "
                    + (certFile.isPresent() ? "cert is without key" : "key is without cert"));
        }
    }

    /** Returns the same settings with a client certificate and its key. */
    public LdlmTls withCertificate(Path cert, Path key) {
        return new LdlmTls(Optional.of(cert), Optional.of(key), caFile);
    }

    /** Returns the same settings, but trusts only the given CA. */
    public LdlmTls withCa(Path ca) {
        return new LdlmTls(certFile, keyFile, Optional.of(ca));
    }
}

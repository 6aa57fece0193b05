package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.PemFile;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks that clients cannot use the port for nodes, on which no password and no roles apply (S14). */
public final class NodeCaValidator {
    private NodeCaValidator() {}

    /**
     * Checks that no certificate of a client is valid for a node.
     *
     * @param nodeCa the authority of the nodes' certificates; empty if they have none
     * @return the warning of {@link #withoutCa}, if there is no such authority
     * @throws BadSecurityFileException if that authority also vouches for clients that need more than their
     *     certificate, or a file cannot be read
     */
    public static Optional<String> check(Security security, Optional<Path> nodeCa) throws BadSecurityFileException {
        if (nodeCa.isEmpty()) {
            return withoutCa(security);
        }
        boolean hasRoles = security.accessFile().isPresent();
        TlsFiles files = security.tls();
        Path clientCa = files == null ? null : files.clientCa();
        if (clientCa != null && (hasRoles || security.hasPassword()) && overlap(nodeCa.get(), clientCa)) {
            throw new BadSecurityFileException(
                    TlsFiles.CLIENT_CA,
                    clientCa,
                    "its certificates are also valid for nodes (" + nodeCa.get() + "), so a client could bypass the "
                            + protection(security) + ". Sign the certificates of clients with another CA");
        }
        return Optional.empty();
    }

    /** Describes the gap that a node without a CA for nodes would have; empty if its clients need no credentials either. */
    public static Optional<String> withoutCa(Security security) {
        return security.authenticates()
                ? Optional.of("The " + protection(security)
                        + " does not protect the port for nodes: each local user on the nodes' machine can"
                        + " act as a node, and read and change everything. Add --node-ca, --tls-cert and --tls-key")
                : Optional.empty();
    }

    private static String protection(Security security) {
        return security.accessFile().isPresent() ? "access file" : security.hasPassword() ? "password" : "client CA";
    }

    private static boolean overlap(Path nodeCa, Path clientCa) throws BadSecurityFileException {
        List<X509Certificate> nodeCas =
                List.of(PemFile.read(TlsFiles.NODE_CA, nodeCa).certificates());
        return Stream.of(PemFile.read(TlsFiles.CLIENT_CA, clientCa).certificates())
                .anyMatch(clientCaCertificate ->
                        nodeCas.stream().anyMatch(authority -> signsOrMatches(authority, clientCaCertificate)));
    }

    private static boolean signsOrMatches(X509Certificate authority, X509Certificate certificate) {
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException otherSigner) {
            return certificate.getPublicKey().equals(authority.getPublicKey());
        }
    }
}

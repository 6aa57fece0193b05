package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.Pem;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the clients of a cluster with an access file away from the port for nodes, on which no roles apply (S14). */
public final class NodeAuthority {
    private static final Logger log = LoggerFactory.getLogger(NodeAuthority.class);

    private NodeAuthority() {}

    /**
     * Checks that no certificate of a client is valid for a node. Logs a warning if nodes need no certificates.
     *
     * @param nodeCa the authority of the nodes' certificates; empty if they have none
     * @throws BadSecurityFileException if that authority also stands behind clients, or a file cannot be read
     */
    public static void check(Security security, Optional<Path> nodeCa) throws BadSecurityFileException {
        if (security.accessFile().isEmpty()) {
            return;
        }
        if (nodeCa.isEmpty()) {
            log.warn("The access file does not protect the port for nodes: each process on this machine can read and"
                    + " change the cluster there. Add --node-ca, --tls-cert and --tls-key");
            return;
        }
        TlsFiles files = security.tls();
        Path clientCa = files == null ? null : files.clientCa();
        if (clientCa == null) {
            return;
        }
        X509Certificate[] ofNodes = Pem.read("node CA", nodeCa.get()).certificates();
        for (X509Certificate ofClients : Pem.read(TlsFiles.CLIENT_CA, clientCa).certificates()) {
            for (X509Certificate authority : ofNodes) {
                if (standsBehind(authority, ofClients)) {
                    throw new BadSecurityFileException(
                            TlsFiles.CLIENT_CA,
                            clientCa,
                            "its certificates are also valid for nodes (" + nodeCa.get() + "), so a client could bypass"
                                    + " the access file. Sign the certificates of clients with another CA");
                }
            }
        }
    }

    private static boolean standsBehind(X509Certificate authority, X509Certificate certificate) {
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException otherSigner) {
            return certificate.getPublicKey().equals(authority.getPublicKey());
        }
    }
}

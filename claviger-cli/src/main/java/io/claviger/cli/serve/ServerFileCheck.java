package io.claviger.cli.serve;

import io.claviger.server.ClusterConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.security.NodeCaValidator;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.PemFile;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the certificates, the password and the access file of a server that does not start, or that runs already. */
public final class ServerFileCheck {
    private static final String CERTIFICATE = "TLS certificate";

    private ServerFileCheck() {}

    /** @throws BadSecurityFileException if the server would refuse to start because of one of its files */
    public static void readAll(ServerConfig config) throws BadSecurityFileException {
        if (config.cluster().isPresent()) {
            NodeCaValidator.check(config.security(), nodeCa(config));
        }
        ConnectionSecurityGuard.open(config.security(), config.maxConnections()).close();
    }

    /** @throws BadSecurityFileException if the other nodes would refuse a node with this certificate */
    static void requireUnexpired(Path certificate) throws BadSecurityFileException {
        try {
            PemFile.read(CERTIFICATE, certificate).certificates()[0].checkValidity();
        } catch (CertificateException invalid) {
            throw new BadSecurityFileException(
                    CERTIFICATE, certificate, "it is not valid now, so the other nodes refuse it. Replace it");
        }
    }

    /** Returns the file with the CA of the nodes; empty if there is none. */
    public static Optional<Path> nodeCa(ServerConfig config) {
        return config.cluster().flatMap(ClusterConfig::tls).map(ClusterConfig.NodeTls::authority);
    }

    /** Describes each certificate that the server trusts for clients or nodes, and that expires before a time. */
    @SuppressWarnings("JavaUtilDate") // X509Certificate returns a java.util.Date.
    public static List<String> expiringBefore(Instant time, ServerConfig config) throws BadSecurityFileException {
        List<String> found = new ArrayList<>();
        for (Path file : Stream.concat(config.security().clientCa().stream(), nodeCa(config).stream())
                .distinct()
                .toList()) {
            for (X509Certificate trusted : PemFile.read("CA", file).certificates()) {
                Instant end = trusted.getNotAfter().toInstant();
                if (end.isBefore(time)) {
                    found.add(
                            "The certificate "
                                    + trusted.getSubjectX500Principal().getName() + " in " + file
                                    + (end.isBefore(Instant.now()) ? " expired on " : " expires on ")
                                    + LocalDate.ofInstant(end, ZoneId.systemDefault())
                                    + ". A client or a node that presents an expired one is refused, so replace it, or remove it from that file.");
                }
            }
        }
        return found;
    }
}

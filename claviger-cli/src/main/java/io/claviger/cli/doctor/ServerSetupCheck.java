package io.claviger.cli.doctor;

import io.claviger.ServerAddress;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.serve.ServerFileCheck;
import io.claviger.internal.failure.OsErrorCode;
import io.claviger.server.ClusterConfig;
import io.claviger.server.ListenAddress;
import io.claviger.server.ServerConfig;
import io.claviger.server.cluster.port.NodeAddress;
import io.claviger.server.security.NodeCaValidator;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.PemFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;

/** Checks the certificate, disk, ports and peers of a server on this host. */
final class ServerSetupCheck {
    /** With less space, the server soon has no room for its log. */
    private static final long MIN_DISK_BYTES = 1L << 30;

    private static final int CONNECT_MILLIS = 3_000;

    /** Extended key usages (RFC 5280). */
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

    private static final String ANY_USAGE = "2.5.29.37.0";

    private final FindingsPrinter findings;
    private final ServerConfig config;
    private final Optional<Path> certificate;
    private final Set<Integer> usedPorts;

    /**
     * @param certificate the file with the server's certificate; empty without TLS
     * @param usedPorts the ports of a server that runs on this host
     */
    ServerSetupCheck(
            FindingsPrinter findings, ServerConfig config, Optional<Path> certificate, Set<Integer> usedPorts) {
        this.findings = findings;
        this.config = config;
        this.certificate = certificate;
        this.usedPorts = usedPorts;
    }

    void run() {
        if (readsAllFiles()) {
            certificate.ifPresent(this::checkCertificate);
            config.security()
                    .accessFile()
                    .ifPresent(file -> new AccessFileCheck(findings, file).run(config.dataDirectory()));
        }
        config.dataDirectory().ifPresent(this::checkDirectory);
        checkPorts();
        config.cluster().ifPresent(this::checkPeers);
    }

    /** Reads all files as the server does. */
    private boolean readsAllFiles() {
        try {
            ServerFileCheck.readAll(config);
            ServerFileCheck.expiringBefore(Instant.now().plus(CertificateCheck.NOTICE), config)
                    .forEach(findings::fault);
            if (config.cluster().isPresent() && ServerFileCheck.nodeCa(config).isEmpty()) {
                NodeCaValidator.withoutCa(config.security()).ifPresent(findings::fault);
            }
            return true;
        } catch (BadSecurityFileException unusable) {
            findings.unusable(unusable);
            return false;
        }
    }

    private void checkCertificate(Path file) {
        try {
            X509Certificate own = PemFile.read("TLS certificate", file).certificates()[0];
            List<String> hosts = config.cluster().stream()
                    .flatMap(cluster -> cluster.members().values().stream())
                    .map(ServerAddress::host)
                    .toList();
            boolean isGood = new CertificateCheck(findings).check("the server on this host", own, hosts);
            Optional<Path> ca = ServerFileCheck.nodeCa(config);
            if (ca.isPresent() && !isSigned(own, ca.get())) {
                findings.fault("The certificate " + file + " is not signed by " + ca.get()
                        + ", so the other nodes refuse it. Set node-ca to the CA that has signed it.");
            } else if (ca.isPresent() && !allowsClient(own)) {
                findings.fault("The certificate " + file + " is for servers only, so the other nodes refuse"
                        + " its connections. Use one with extendedKeyUsage=serverAuth,clientAuth.");
            } else if (isGood) {
                findings.ok("The certificate of the server on this host is valid");
            }
        } catch (BadSecurityFileException unusable) {
            findings.unusable(unusable);
        }
    }

    private static boolean allowsClient(X509Certificate certificate) {
        try {
            List<String> usages = certificate.getExtendedKeyUsage();
            return usages == null || usages.contains(CLIENT_AUTH) || usages.contains(ANY_USAGE);
        } catch (CertificateParsingException unreadable) {
            return false;
        }
    }

    private static boolean isSigned(X509Certificate certificate, Path ca) throws BadSecurityFileException {
        for (X509Certificate issuer : PemFile.read("node CA", ca).certificates()) {
            try {
                certificate.verify(issuer.getPublicKey());
                return true;
            } catch (GeneralSecurityException another) {
                // The file may have several CAs.
            }
        }
        return false;
    }

    private void checkDirectory(Path directory) {
        Path existing = existing(directory.toAbsolutePath());
        try {
            long free = Files.getFileStore(existing).getUsableSpace();
            if (!Files.isDirectory(existing) || !Files.isWritable(existing)) {
                findings.fault("The server cannot write to the data directory " + directory
                        + ". Change its owner, or choose another data-dir.");
            } else if (free < MIN_DISK_BYTES) {
                findings.fault("The disk of " + directory + " has only " + LockFormatter.mebibytes(free)
                        + " left. Free some space, or the server soon refuses new locks.");
            } else {
                findings.ok("The disk of " + directory + " has " + LockFormatter.mebibytes(free) + " left");
            }
        } catch (IOException failed) {
            findings.fault("The data directory " + directory + " cannot be used: " + failed.getMessage());
        }
    }

    /** Returns the directory, or its nearest parent that exists. */
    private static Path existing(Path directory) {
        Path parent = directory.getParent();
        return parent != null && Files.notExists(directory) ? existing(parent) : directory;
    }

    private void checkPorts() {
        for (ListenAddress address : List.of(config.text(), config.grpc(), config.http())) {
            if (!address.isOpen() || usedPorts.contains(address.port())) {
                continue;
            }
            try (ServerSocket socket = new ServerSocket()) {
                socket.bind(new InetSocketAddress(address.host(), address.port()));
                findings.ok("The server can listen on " + address);
            } catch (IOException failed) {
                if (OsErrorCode.of(failed) == OsErrorCode.ADDRESS_NOT_AVAILABLE) {
                    findings.fault(
                            address.host() + " is not an address of this host. Correct listen in the configuration.");
                    return;
                }
                if (!isRunning()) {
                    findings.fault("The server cannot listen on " + address + ": " + failed.getMessage()
                            + ". Stop the program that uses this port, or choose another port.");
                }
            }
        }
    }

    /** Returns whether the server itself runs. It writes its process id into its data directory. */
    private boolean isRunning() {
        try {
            Path lock = config.dataDirectory().orElseThrow().resolve("lock");
            long pid = Long.parseLong(Files.readString(lock).strip());
            return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent();
        } catch (IOException | NoSuchElementException | NumberFormatException none) {
            return false;
        }
    }

    private void checkPeers(ClusterConfig cluster) {
        try {
            InetAddress own = NodeAddress.of(cluster).bound().getAddress();
            if (!own.isAnyLocalAddress() && !NodeAddress.isOfThisMachine(own)) {
                findings.fault(
                        "The node cannot listen for other nodes on " + own.getHostAddress()
                                + ", which is not an address of this host. Behind NAT or in a container, set node-listen: 0.0.0.0");
            }
        } catch (IOException unusable) {
            findings.fault("The node cannot start: " + unusable.getMessage());
        }
        cluster.members().forEach((name, address) -> {
            if (name.equals(cluster.node())) {
                return;
            }
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_MILLIS);
                findings.ok("The node " + name + " responds at " + address);
            } catch (IOException failed) {
                findings.fault("The node " + name + " does not respond at " + address + ": " + failed.getMessage()
                        + ". Start it, and open this port in the firewall.");
            }
        });
    }
}

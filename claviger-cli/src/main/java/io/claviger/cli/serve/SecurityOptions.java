package io.claviger.cli.serve;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.options.Option;
import io.claviger.server.ClusterConfig.NodeTls;
import io.claviger.server.security.Security;
import io.claviger.server.security.TrustedProxies;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The options of {@code claviger serve} for encryption and authentication. */
@HelpHeading("Clients on other hosts")
final class SecurityOptions {
    /** The only option whose value is a secret. */
    static final String PASSWORD = "--password";

    @Option(name = "--tls-cert", label = "FILE", description = "the server's certificate (PEM)")
    Optional<Path> certificate = Optional.empty();

    @Option(name = "--tls-key", label = "FILE", description = "the private key of the certificate (PEM)")
    Optional<Path> key = Optional.empty();

    @Option(name = "--password-file", label = "FILE", description = "clients must send the password in this file")
    Optional<Path> passwordFile = Optional.empty();

    @Option(name = PASSWORD, label = "TEXT", description = "the password itself, visible in the list of processes")
    private Optional<String> password = Optional.empty();

    @Option(name = "--client-ca", label = "FILE", description = "clients must have a certificate from this CA")
    private Optional<Path> clientCa = Optional.empty();

    @Option(name = "--access-file", label = "FILE", description = "identities and their roles; see claviger access")
    private Optional<Path> accessFile = Optional.empty();

    @Option(
            name = "--trusted-proxy",
            label = "IPS",
            description = "believe the X-Forwarded-For of these IPs or networks")
    private List<String> proxies = List.of();

    @Option(name = "--insecure", description = "trust all hosts, proxies, nodes and local users")
    boolean insecure;

    /**
     * Returns the settings. Does not read the files that they name.
     *
     * @throws BadOptionException if an option is invalid, needs another option, or excludes another option
     */
    Security security() {
        require("--tls-cert", certificate, "--tls-key", key);
        require("--tls-key", key, "--tls-cert", certificate);
        require("--client-ca", clientCa, "--tls-cert", certificate);
        if (password.isPresent() && passwordFile.isPresent()) {
            throw new BadOptionException(PASSWORD, "cannot be combined with --password-file");
        }
        Security.Builder security = Security.builder().insecure(insecure).distinguishLocalUsers();
        certificate.ifPresent(file -> security.tls(file, key.orElseThrow()));
        clientCa.ifPresent(security::clientCa);
        passwordFile.ifPresent(security::passwordFile);
        accessFile.ifPresent(security::accessFile);
        try {
            password.ifPresent(security::password);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(PASSWORD, "is invalid: " + e.getMessage());
        }
        try {
            security.trustedProxies(TrustedProxies.parse(String.join(",", proxies)));
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--trusted-proxy", "is invalid: " + e.getMessage());
        }
        return security.build();
    }

    /** Returns the certificates with which the server identifies itself to the other nodes of its cluster. */
    NodeTls nodeTls(Path ca) {
        if (certificate.isEmpty() || key.isEmpty()) {
            throw new BadOptionException("--node-ca", "needs --tls-cert and --tls-key as well");
        }
        return new NodeTls(certificate.get(), key.get(), ca);
    }

    private static void require(String option, Optional<Path> given, String other, Optional<Path> needed) {
        if (given.isPresent() && needed.isEmpty()) {
            throw new BadOptionException(option, "needs " + other + " as well");
        }
    }
}

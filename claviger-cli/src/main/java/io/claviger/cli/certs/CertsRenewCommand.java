package io.claviger.cli.certs;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.output.TerminalText;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;

/** {@code claviger certs renew}: replaces the certificate of the servers. Clients trust the new one as well. */
@CommandDefinition(
        name = "renew",
        header = {
            "Replace the certificate of the servers. Clients need no new files.",
            "",
            "  claviger certs renew                      for the same hosts",
            "  claviger certs renew lock1 lock2 lock4    for these hosts",
            ""
        },
        usage = "claviger certs renew [options] [HOST...]",
        footer = "Copy server.pem to all servers. They use it without a restart.")
final class CertsRenewCommand extends CertFilesCommand {
    @Argument(label = "HOST", optional = true)
    private List<String> hosts = List.of();

    CertsRenewCommand(CliContext context) {
        super(context);
    }

    @Override
    int write(Path folder) throws IOException, GeneralSecurityException, BadSecurityFileException {
        X509Certificate issuer =
                PemFile.read("CA certificate", folder.resolve(CA_CERTIFICATE)).certificates()[0];
        CertificateKeyPair ca = new CertificateKeyPair(
                issuer, PemFile.read("CA key", folder.resolve(CA_KEY)).privateKey(issuer));
        Path file = folder.resolve(SERVER);
        X509Certificate old = PemFile.read("server certificate", file).certificates()[0];
        SubjectAltNames names = hosts.isEmpty() ? SubjectAltNames.of(old) : SubjectAltNames.ofServers(hosts);
        Duration validity = validity().orElseGet(() -> CertificateKeyPair.validity(old));
        // The key stays, so one step replaces everything.
        Path next = folder.resolve(SERVER + ".new");
        Files.writeString(next, CertificateKeyPair.pem(ca.certify(old.getPublicKey(), names, validity)));
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        out().println("renewed " + TerminalText.of(file.toString()) + " for " + String.join(", ", names.given()));
        return 0;
    }
}

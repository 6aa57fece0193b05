package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Identity;
import io.claviger.tls.PemFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code claviger certs} makes only certificates that clients accept. */
class CertsCommandTest {
    @TempDir
    private Path home;

    private String certs(int status, String words) throws Exception {
        InProcessCli run = InProcessCli.start(
                new BackendClientFactory(), Map.of("HOME", home.toString()), ("certs " + words).split(" ", -1));
        assertThat(run.status()).as(run.err()).isEqualTo(status);
        return run.err();
    }

    /** Returns the validity of a certificate that is valid now. RFC 5280 includes the last second. */
    @SuppressWarnings("JavaUtilDate") // X509Certificate returns a java.util.Date.
    private Duration validity(String file) throws Exception {
        X509Certificate certificate =
                PemFile.read(file, home.resolve(".config/claviger/" + file)).certificates()[0];
        certificate.checkValidity();
        return Duration.between(
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant())
                .plusSeconds(1);
    }

    @Test
    void aHostNameThatJavaRefusesIsRefused() throws Exception {
        assertThat(certs(2, "init lock1 lock_2")).contains("'lock_2'", "underscore", "use its address");
        assertThat(certs(2, "init " + "a".repeat(64) + ".example")).contains("63 characters");
        assertThat(home).isEmptyDirectory();
        certs(0, "init lock-1 ::1 192.0.2.7");
        assertThat(certs(2, "renew lock1.my_net")).contains("underscore");
    }

    @Test
    void thePasswordForMonitoringCanOnlyRead() throws Exception {
        certs(0, "init lock1");
        Path folder = home.resolve(".config/claviger");
        Path password = folder.resolve("server-monitoring.password");
        AccessRules rules = AccessRules.read(folder.resolve("server-access.yaml"), false);
        Identity monitoring = rules.byPasswordHash(
                        AccessRules.hash(Files.readString(password).strip()))
                .orElseThrow();

        assertThat(AccessRole.values()).filteredOn(monitoring::maySome).containsExactly(AccessRole.READ);
        assertThat(monitoring.mayAll(AccessRole.READ)).isTrue();
        assertThat(rules.shared().mayAll(AccessRole.ADMIN)).isTrue();
        assertThat(folder.resolve("server.yaml")).content().contains("access-file: server-access.yaml");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(password)))
                .isEqualTo("rw-------");
    }

    @Test
    void daysLimitTheCertificateOfTheServer_andARenewalKeepsThem() throws Exception {
        certs(0, "init --days 825 lock1");
        assertThat(validity("server.pem")).hasDays(825);
        assertThat(validity("ca.pem")).hasDays(3_650);
        certs(0, "renew");
        assertThat(validity("server.pem")).isEqualTo(Duration.ofDays(825));
        certs(0, "renew --days 1");
        assertThat(validity("server.pem")).isEqualTo(Duration.ofDays(1));
        assertThat(certs(2, "renew --days 3651")).contains("3650 days for which the CA is valid");
    }
}

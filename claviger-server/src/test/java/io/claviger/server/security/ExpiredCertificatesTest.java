package io.claviger.server.security;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.pki.TestPki;
import io.claviger.tls.PemFile;
import io.claviger.tls.UnexpiredTrustManager;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExpiredCertificatesTest {
    @TempDir
    Path folder;

    @Test
    void aServerRefusesAnExpiredClientThatItsFileLists() throws Exception {
        TestPki pki = new TestPki(folder);
        pki.serve(pki.issue("server"));
        X509Bundle valid = pki.issue("new");
        X509Bundle expired = pki.expired("old");
        Path clients = pki.write("clients.pem", valid.getCertificatePEM() + expired.getCertificatePEM());
        TlsFiles files = new TlsFiles(pki.certificate(), pki.key(), clients, false);
        TlsContexts server = TlsContexts.of(files, files.read());
        assertThatCode(() -> server.checkClient(valid.getCertificatePath())).doesNotThrowAnyException();
        assertThatThrownBy(() -> server.checkClient(expired.getCertificatePath()))
                .isInstanceOf(CertificateExpiredException.class);
    }

    @Test
    void aValidCertificateOutlastsItsCa() throws Exception {
        TestPki old = new TestPki(folder, Duration.ofDays(-1));
        X509Certificate ca = PemFile.read("CA", old.authority()).certificates()[0];
        X509Certificate[] signed = old.issue(
                        "a", settings -> settings.notAfter(Instant.now().plusSeconds(600)))
                .getCertificatePath();
        assertThatCode(() -> new UnexpiredTrustManager(ca).checkClientTrusted(signed, "EC"))
                .doesNotThrowAnyException();
    }
}

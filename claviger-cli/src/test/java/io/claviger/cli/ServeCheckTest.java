package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.pki.TestPki;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that {@code serve --check} and {@code doctor} name the settings with which a server would let others in. */
class ServeCheckTest {
    private static final String NODE = "node: a;cluster: a=localhost:1,b=localhost:2,c=localhost:3;";
    private static final String TLS = "tls-cert: own.pem;tls-key: own.key;";

    private final Path folder;

    ServeCheckTest(@TempDir Path directory) throws Exception {
        folder = directory;
        TestPki pki = new TestPki(folder);
        pki.serve(pki.issue("server"));
        Files.copy(pki.certificate(), folder.resolve("own.pem"));
        Files.copy(pki.key(), folder.resolve("own.key"));
        Files.copy(pki.authority(), folder.resolve("authority.pem"));
        pki.write(
                "clients.pem",
                pki.issue("new").getCertificatePEM() + pki.expired("old").getCertificatePEM());
        pki.write("template", "${SECRET}\n");
        pki.write("dollar", "$ECRET\n");
        Files.setPosixFilePermissions(
                pki.write("open.yaml", "shared: {}"), PosixFilePermissions.fromString("rw-rw-rw-"));
        Files.setPosixFilePermissions(
                pki.write("group.yaml", "shared: {}"), PosixFilePermissions.fromString("rw-rw-r--"));
    }

    private InProcessCli run(String settings, String... words) throws Exception {
        Files.writeString(
                folder.resolve("server.yaml"),
                settings.replace("NODE", NODE).replace("TLS", TLS).replace(';', '\n'));
        return InProcessCli.start(new BackendClientFactory(), Map.of("HOME", folder.toString()), words);
    }

    private InProcessCli check(String settings) throws Exception {
        return run(
                settings,
                "serve",
                "--check",
                "--config",
                folder.resolve("server.yaml").toString());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            password-file: template                                        | looks like a placeholder
            access-file: open.yaml                                         | chmod o-w
            trusted-proxy: 127.0.0.1                                       | every client of the proxy
            NODEpassword: x                                                | does not protect the port for nodes
            NODETLSpassword: x;node-ca: authority.pem;client-ca: authority.pem | could bypass the password
            """)
    void S19_bothNameASettingThatIsRefused(String settings, String problem) throws Exception {
        InProcessCli check = check(settings);
        assertThat(check.status()).isEqualTo(2);
        assertThat(check.err()).contains(problem);
        InProcessCli doctor = run(
                settings,
                "doctor",
                "--url",
                "claviger+unix:" + folder.resolve("none"),
                "--connect-timeout",
                "1ms",
                folder.resolve("server.yaml").toString());
        assertThat(doctor.status()).isEqualTo(1);
        assertThat(doctor.out().replaceAll("\\s+", " ")).contains(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            password-file: dollar
            access-file: group.yaml
            trusted-proxy: 127.0.0.1;password: x
            trusted-proxy: 127.0.0.1;insecure: true
            NODE
            NODEpassword: x;insecure: true
            NODETLSpassword: x;node-ca: authority.pem
            NODETLSnode-ca: authority.pem;client-ca: authority.pem
            """)
    void aCorrectSetupPasses(String settings) throws Exception {
        InProcessCli check = check(settings);
        assertThat(check.status()).as(check.err()).isZero();
    }

    @Test
    void theCheckCreatesNoData() throws Exception {
        assertThat(check("data-dir: data").status()).isZero();
        assertThat(folder.resolve("data")).doesNotExist();
    }

    @Test
    void anExpiredClientIsNamed_butLeavesTheServerToTheOthers() throws Exception {
        InProcessCli check = check("TLSclient-ca: clients.pem");
        assertThat(check.status()).isZero();
        assertThat(check.err()).contains("WARNING", "CN=old in");
    }
}

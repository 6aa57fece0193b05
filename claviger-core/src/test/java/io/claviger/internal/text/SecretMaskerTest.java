package io.claviger.internal.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.tls.PasswordFileReader;
import io.claviger.tls.PemFile;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the messages of the libraries repeat no secret. */
class SecretMaskerTest {
    private static final String KEY =
            "-----BEGIN PRIVATE KEY-----\n" + "c2VjcmV0/+Zm9v\n".repeat(100) + "-----END PRIVATE KEY-----\n";

    @Test
    void aKeyIsHiddenInEveryForm() {
        for (String form : List.of(
                KEY,
                KEY.substring(0, 300),
                KEY.replace('\n', ' ').strip(),
                KEY.replace("\n", "\\x0a").replaceFirst("\\\\x0a$", ""),
                URLEncoder.encode(KEY.strip(), UTF_8),
                Base64.getMimeEncoder().encodeToString(KEY.getBytes(UTF_8)))) {
            assertThat(SecretMasker.hideKeys("'" + form + "' is wrong")).isEqualTo("'***' is wrong");
        }
        assertThat(StrayCharacters.quoted(KEY)).isEqualTo("'***'");
        assertThatThrownBy(() -> PemFile.read("TLS key", Path.of(KEY)))
                .hasMessage("TLS key file ***: no such file. Pass the name of a file, not its content");
    }

    @Test
    void aHandedOffLeaseIsHidden() throws Exception {
        try (LockClient client = LockClient.connect("local:secret-masker")) {
            Lease lease = client.lock("n").acquire();
            String text = lease.handOff();

            assertThatThrownBy(() -> LockClient.connect(text)).hasMessageStartingWith("no backend for '***'");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"claviger-handle.lock", "claviger1.example.com", "'-----BEGIN …-----'", "a@b"})
    void similarTextsStay(String text) {
        assertThat(SecretMasker.hideAll(text)).isEqualTo(text);
    }

    @Test
    void aMissingPasswordFileIsNamedOnlyAsFarAsItExists(@TempDir Path folder) {
        assertThatThrownBy(() -> PasswordFileReader.read(folder.resolve("open/sesame")))
                .hasMessage(
                        "password file " + folder.resolve("***") + ": no such file. " + SecretMasker.MAY_BE_PASSWORD);
        assertThat(SecretMasker.passwordFile(Path.of("sesame"))).hasToString("***");
        assertThat(SecretMasker.passwordFile(folder)).isEqualTo(folder);
    }

    @ParameterizedTest
    @ValueSource(strings = {"${sesame}", "sesame%", "%00sesame"})
    void aPasswordThatIsNoFileNameIsNotRepeated(String password) {
        assertThatThrownBy(() -> UrlOptions.parse("password-file=" + password, "a URL", List.of("password-file"))
                        .passwordFile())
                .hasMessageStartingWith("password-file")
                .hasMessageNotContaining("sesame");
    }
}

package io.claviger.postgresql;

import io.claviger.internal.text.SecretMasker;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.KeyStoreFactory;
import io.claviger.tls.PemFile;
import io.claviger.tls.SmallFileReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.sql.SQLException;
import java.util.Base64;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.KeyManager;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;
import org.postgresql.ssl.LazyKeyManager;
import org.postgresql.ssl.PKCS12KeyManager;
import org.postgresql.util.ObjectFactory;

/** Reads the files of {@code sslcert} and {@code sslkey}. The driver reads keys in DER and PKCS #12, but not in PEM. */
final class TlsClientKeyLoader {
    private static final Pattern ENCRYPTED = Pattern.compile("BEGIN ENCRYPTED PRIVATE KEY-----([^-]+)");

    private TlsClientKeyLoader() {}

    static boolean isPem(String file) {
        try {
            return !file.isEmpty() && content(Path.of(file)).contains("-----BEGIN ");
        } catch (BadSecurityFileException theDriverReportsIt) {
            return false;
        }
    }

    static boolean isKeyStore(String file) {
        return file.endsWith(".p12") || file.endsWith(".pfx");
    }

    static KeyManager[] load(Properties settings)
            throws BadSecurityFileException, GeneralSecurityException, IOException, SQLException {
        String key = settings.getProperty("sslkey", LibpqSslFactory.driverDefaultFile("postgresql.pk8"));
        Path certificate =
                Path.of(settings.getProperty("sslcert", LibpqSslFactory.driverDefaultFile("postgresql.crt")));
        char[] password = settings.getProperty("sslpassword", "").toCharArray();
        CallbackHandler passwordCallback = passwordSource(settings, password);
        if (isKeyStore(key)) {
            return new KeyManager[] {new PKCS12KeyManager(key, passwordCallback)};
        } else if (key.isEmpty() || (!settings.containsKey("sslcert") && !Files.exists(certificate))) {
            return new KeyManager[0];
        } else if (!isPem(key)) {
            // The driver's errors repeat both names.
            return new KeyManager[] {
                new LazyKeyManager(
                        SecretMasker.hideKeys(certificate.toString()),
                        SecretMasker.hideKeys(key),
                        passwordCallback,
                        false)
            };
        }
        X509Certificate[] chain = PemFile.read("sslcert", certificate).certificates();
        return KeyStoreFactory.managers(pemKey(Path.of(key), chain[0], password), chain);
    }

    private static CallbackHandler passwordSource(Properties settings, char[] password) throws SQLException {
        String plugIn = settings.getProperty("sslpasswordcallback");
        try {
            return plugIn == null
                    ? callbacks -> ((PasswordCallback) callbacks[0]).setPassword(password)
                    : ObjectFactory.instantiate(CallbackHandler.class, plugIn, settings, false, null);
        } catch (ReflectiveOperationException unusable) {
            throw new SQLException("the class of sslpasswordcallback cannot be used", unusable);
        }
    }

    private static PrivateKey pemKey(Path file, X509Certificate certificate, char[] password)
            throws BadSecurityFileException {
        String content = content(file);
        Matcher encrypted = ENCRYPTED.matcher(content);
        if (!encrypted.find()) {
            return new PemFile("sslkey", file, content).privateKey(certificate);
        }
        try {
            var key = new EncryptedPrivateKeyInfo(Base64.getMimeDecoder().decode(encrypted.group(1)));
            String algorithm = key.getAlgName();
            Cipher cipher = Cipher.getInstance(algorithm);
            cipher.init(
                    Cipher.DECRYPT_MODE,
                    SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec(password)),
                    key.getAlgParameters());
            return KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
                    .generatePrivate(key.getKeySpec(cipher));
        } catch (GeneralSecurityException | IOException | IllegalArgumentException wrong) {
            throw new BadSecurityFileException(
                    "sslkey",
                    file,
                    "cannot be decrypted. Check sslpassword, or convert the key with 'openssl pkey -aes256'");
        }
    }

    private static String content(Path file) throws BadSecurityFileException {
        return new String(SmallFileReader.read("sslkey", file), StandardCharsets.ISO_8859_1);
    }
}

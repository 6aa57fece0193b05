package io.claviger.postgresql;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.KeyStoreFactory;
import io.claviger.tls.SmallFileReader;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.postgresql.jdbc.SslMode;
import org.postgresql.ssl.NonValidatingFactory;
import org.postgresql.ssl.WrappedFactory;

/** A plug-in of the driver for libpq's keys in PEM, certificate revocation lists, and TLS versions. Internal. */
public final class LibpqSslFactory extends WrappedFactory {
    private final int minRank;
    private final int maxRank;

    /** Reads the files. The driver calls this for each connection, and checks the server's name itself. */
    public LibpqSslFactory(Properties settings)
            throws BadSecurityFileException, GeneralSecurityException, IOException, SQLException {
        minRank = LibpqTlsSettings.rank(settings.getProperty(LibpqTlsSettings.MIN_VERSION, "TLSv1.2"));
        maxRank = LibpqTlsSettings.rank(settings.getProperty(LibpqTlsSettings.MAX_VERSION, "TLSv1.3"));
        SSLContext context = SSLContext.getInstance("TLS");
        KeyManager[] keys = {};
        try {
            keys = TlsClientKeyLoader.load(settings);
        } catch (BadSecurityFileException unusable) {
            if (!settings.containsKey(LibpqTlsSettings.OPTIONAL_KEY)) {
                throw unusable;
            }
        }
        context.init(keys, trust(settings), null);
        factory = context.getSocketFactory();
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean autoClose) throws IOException {
        SSLSocket socket = (SSLSocket) super.createSocket(plain, host, port, autoClose);
        socket.setEnabledProtocols(Arrays.stream(socket.getEnabledProtocols())
                .filter(version ->
                        LibpqTlsSettings.rank(version) >= minRank && LibpqTlsSettings.rank(version) <= maxRank)
                .toArray(String[]::new));
        return socket;
    }

    /** Returns null for the CAs that Java trusts. */
    private static TrustManager @Nullable [] trust(Properties settings)
            throws BadSecurityFileException, GeneralSecurityException, IOException, SQLException {
        if (!SslMode.of(settings).verifyCertificate()) {
            return new TrustManager[] {new NonValidatingFactory.NonValidatingTM()};
        }
        String root = settings.getProperty("sslrootcert", driverDefaultFile("root.crt"));
        if (root.equals("system")) {
            return null;
        }
        PKIXBuilderParameters rules = new PKIXBuilderParameters(authorities(Path.of(root)), null);
        File list = new File(settings.getProperty("sslcrl", ""));
        // Like libpq, this ignores a missing file, but not a directory without the list of a CA.
        rules.setRevocationEnabled(list.isFile() || settings.containsKey("sslcrldir"));
        List<CRL> revoked = new ArrayList<>(list.isFile() ? revoked(list) : List.of());
        File[] more = new File(settings.getProperty("sslcrldir", ""))
                .listFiles((folder, name) -> name.matches("\\p{XDigit}{8}\\.r\\d+"));
        for (File each : more == null ? new File[0] : more) {
            revoked.addAll(revoked(each));
        }
        rules.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(revoked)));
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(new CertPathTrustManagerParameters(rules));
        return trust.getTrustManagers();
    }

    private static KeyStore authorities(Path file)
            throws BadSecurityFileException, GeneralSecurityException, IOException {
        KeyStore store = KeyStoreFactory.empty();
        try (InputStream in = new ByteArrayInputStream(SmallFileReader.read("sslrootcert", file))) {
            for (Certificate authority : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("ca" + store.size(), authority);
            }
        } catch (CertificateException malformed) {
            throw new BadSecurityFileException("sslrootcert", file, "is not a list of certificates");
        }
        if (store.size() == 0) {
            throw new BadSecurityFileException("sslrootcert", file, "is empty");
        }
        return store;
    }

    private static List<CRL> revoked(File file) throws BadSecurityFileException, CertificateException {
        try (InputStream in = new FileInputStream(file)) {
            return List.copyOf(CertificateFactory.getInstance("X.509").generateCRLs(in));
        } catch (CRLException | IOException unusable) {
            throw new BadSecurityFileException(
                    "sslcrl", file.toPath(), "cannot be read as a list of revoked certificates");
        }
    }

    /** Returns the path of one of the driver's default files. */
    static String driverDefaultFile(String name) {
        return System.getProperty("user.home") + "/.postgresql/" + name;
    }
}

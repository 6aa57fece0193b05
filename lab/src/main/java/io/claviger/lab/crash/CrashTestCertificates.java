package io.claviger.lab.crash;

import io.claviger.ldlm.LdlmTls;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.PemFile;
import java.io.IOException;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The files of {@code claviger certs init}, and the settings with which servers and clients use them. */
final class CrashTestCertificates {
    private final Path folder;
    private final SSLContext context;

    /** Makes the files. */
    CrashTestCertificates(CrashRunSetup setup) throws IOException, InterruptedException {
        folder = setup.folder().resolve("certificates");
        int status = new ProcessBuilder(
                        setup.program().toString(), "certs", "init", "--dir", folder.toString(), "127.0.0.1")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start()
                .waitFor();
        if (status != 0) {
            throw new IOException("claviger certs init ended with status " + status);
        }
        context = trusting(ca());
    }

    private static SSLContext trusting(Path ca) throws IOException {
        try {
            KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            trusted.setCertificateEntry("ca", PemFile.read("CA", ca).certificates()[0]);
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | BadSecurityFileException unusable) {
            throw new IOException(unusable);
        }
    }

    private Path ca() {
        return folder.resolve("ca.pem");
    }

    List<String> serverOptions(boolean isNode) {
        List<String> options = new ArrayList<>(isNode ? List.of("--node-ca", ca().toString()) : List.of());
        options.addAll(List.of("--tls-cert", folder.resolve("server.pem").toString()));
        options.addAll(List.of("--tls-key", folder.resolve("server-key.pem").toString()));
        return options;
    }

    /** Returns the end of a URI. */
    String query() {
        return "?ca="
                + URLEncoder.encode(ca().toString(), StandardCharsets.UTF_8).replace("+", "%20");
    }

    LdlmTls forLdlm() {
        return LdlmTls.SYSTEM.withCa(ca());
    }

    /** Returns TLS over a connection. Closing the result does not close the connection. */
    Socket wrap(Socket plain) throws IOException {
        return context.getSocketFactory().createSocket(plain, "127.0.0.1", plain.getPort(), false);
    }
}

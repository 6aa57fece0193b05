package io.claviger.lab.crash;

import io.claviger.ldlm.LdlmTls;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.Pem;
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
final class Certificates {
    private final Path folder;
    private final SSLContext context;

    /** Makes the files. */
    Certificates(Setup setup) throws IOException, InterruptedException {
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
        context = trusting(authority());
    }

    private static SSLContext trusting(Path authority) throws IOException {
        try {
            KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            trusted.setCertificateEntry("ca", Pem.read("CA", authority).certificates()[0]);
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | BadSecurityFileException unusable) {
            throw new IOException(unusable);
        }
    }

    private Path authority() {
        return folder.resolve("ca.pem");
    }

    List<String> serverOptions(boolean isNode) {
        List<String> options =
                new ArrayList<>(isNode ? List.of("--node-ca", authority().toString()) : List.of());
        options.addAll(List.of("--tls-cert", folder.resolve("server.pem").toString()));
        options.addAll(List.of("--tls-key", folder.resolve("server-key.pem").toString()));
        return options;
    }

    /** Returns the end of a URI. */
    String query() {
        return "?ca="
                + URLEncoder.encode(authority().toString(), StandardCharsets.UTF_8)
                        .replace("+", "%20");
    }

    LdlmTls forLdlm() {
        return LdlmTls.SYSTEM.withCa(authority());
    }

    /** Returns TLS over a connection. Closing the result does not close the connection. */
    Socket over(Socket plain) throws IOException {
        return context.getSocketFactory().createSocket(plain, "127.0.0.1", plain.getPort(), false);
    }
}

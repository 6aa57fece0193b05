package io.claviger.cli;

import io.claviger.cli.command.CliContext;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.ProviderException;
import java.security.spec.ECGenParameterSpec;
import java.util.List;

/**
 * Initializes the slowest classes of the JDK's TLS on another core, while a command reads its options. No class archive
 * can hold their tables. The connection uses no key or setting from here.
 */
final class TlsWarmUp {
    private TlsWarmUp() {}

    /** Starts a daemon thread if the command is likely to use TLS. A wrong guess costs only time. */
    static void start(CliContext context, List<String> args) {
        if (isLikely(context, args) && Runtime.getRuntime().availableProcessors() > 1) {
            Thread thread = new Thread(TlsWarmUp::initialize, "tls-warm-up");
            thread.setDaemon(true);
            thread.start();
        }
    }

    /** Checks for a TLS option, or for the CA of {@code certs init} if the files name the server. */
    static boolean isLikely(CliContext context, List<String> args) {
        boolean hasUrl = context.environment().containsKey("CLAVIGER_URL");
        for (String word : args) {
            if (word.equals("--")) {
                break;
            } else if (word.equals("--tls") || word.startsWith("--tls-")) {
                return true;
            }
            hasUrl |= word.startsWith("--url");
        }
        for (Path folder : hasUrl ? List.<Path>of() : context.folders()) {
            if (folder.resolve("ca.pem").toFile().exists()) {
                return true;
            }
        }
        return context.environment().containsKey("CLAVIGER_TLS_CA");
    }

    private static void initialize() {
        try {
            // Each handshake offers a key on this curve. For the first key, the JDK computes a table of 60 points.
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            generator.generateKeyPair();
            // The check of a server's name reads all public CAs, even if the client trusts none of them.
            Class.forName("sun.security.util.AnchorCertificates");
        } catch (GeneralSecurityException | ProviderException | ClassNotFoundException otherJava) {
            // The handshake initializes what it needs, and reports its own failures.
        }
    }
}

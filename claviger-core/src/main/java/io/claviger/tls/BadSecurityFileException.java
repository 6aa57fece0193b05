package io.claviger.tls;

import io.claviger.internal.text.SecretMasker;
import java.nio.file.Path;

/**
 * A file with a certificate, a key or a password cannot be used. The message is one line with the file and the problem.
 */
public final class BadSecurityFileException extends Exception {
    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param what the kind of file, such as {@code TLS key}
     * @param file the path of the file
     * @param problem the problem, in words
     */
    public BadSecurityFileException(String what, Path file, String problem) {
        super(what + " file " + SecretMasker.hideKeys(file.toString()) + ": " + problem
                + (SecretMasker.hasKey(file.toString()) ? ". Pass the name of a file, not its content" : ""));
    }
}

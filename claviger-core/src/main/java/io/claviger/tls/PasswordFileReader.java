package io.claviger.tls;

import io.claviger.internal.text.PasswordParser;
import java.nio.file.Path;

/** Reads the file of the option {@code password-file} in a URL. */
public final class PasswordFileReader {
    private PasswordFileReader() {}

    /**
     * Returns the password.
     *
     * @throws IllegalArgumentException if the file cannot be read, or has no password
     */
    public static String read(Path file) {
        try {
            return PasswordParser.ofClientFile(SmallFileReader.readPassword(file));
        } catch (BadSecurityFileException unreadable) {
            throw new IllegalArgumentException(unreadable.getMessage(), unreadable);
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException("password file " + file + ": " + wrong.getMessage(), wrong);
        }
    }
}

package io.claviger.server.security;

import io.claviger.internal.text.PasswordParser;
import io.claviger.internal.text.PlaceholderDetector;
import io.claviger.internal.text.TextFileDecoder;
import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.SmallFileReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;

/**
 * A password. Only its digest is kept in memory, so that neither the time of a comparison nor a memory dump reveals the
 * password.
 */
final class Password {
    private static final String PLACEHOLDER =
            "it looks like a placeholder, which Claviger does not expand. Write the password itself";

    /** The digests of {@link PasswordParser#acceptedForms}. */
    private final List<byte[]> digests;

    private Password(List<String> variants) {
        this.digests = variants.stream()
                .map(text -> digest(text.getBytes(StandardCharsets.UTF_8)))
                .toList();
    }

    /**
     * Creates a password from its text.
     *
     * @throws IllegalArgumentException if the text is not a valid password; the message does not contain the text
     */
    static Password of(String text) {
        if (PlaceholderDetector.isWhole(text)) {
            throw new IllegalArgumentException(PLACEHOLDER + ", or name a file that has it");
        }
        return new Password(PasswordParser.acceptedForms(text));
    }

    /** Reads a password from a file. Only a template could fill that, so a text such as {@code $ECRET} is a password there. */
    static Password read(Path file) throws BadSecurityFileException {
        byte[] bytes = SmallFileReader.readPassword(file);
        try {
            String text = TextFileDecoder.decode(bytes);
            if (PlaceholderDetector.isWhole(text) && text.contains("{")) {
                throw new IllegalArgumentException(PLACEHOLDER);
            }
            return new Password(PasswordParser.acceptedForms(text));
        } catch (IllegalArgumentException bad) {
            throw new BadSecurityFileException("password", file, String.valueOf(bad.getMessage()));
        }
    }

    /**
     * Compares a candidate with the password. The time of the comparison reveals neither the first difference nor the
     * length of the password.
     */
    boolean matches(byte[] candidate) {
        byte[] given = digest(candidate);
        boolean matches = false;
        for (byte[] digest : digests) {
            matches |= MessageDigest.isEqual(digest, given);
        }
        return matches;
    }

    private static byte[] digest(byte[] text) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(text);
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError("every JDK has SHA-256", impossible);
        }
    }

    @Override
    public String toString() {
        return "Password";
    }
}

package io.claviger.tls;

import io.claviger.internal.text.SecretMasker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/**
 * Reads small files that users provide, such as keys. It accepts only regular files of a limited size, and reports
 * errors in plain words.
 */
public final class SmallFileReader {
    private static final int MIB = 1024 * 1024;
    private static final int MAX_BYTES = MIB;

    private static final class UnsuitableFileException extends IOException {
        private static final long serialVersionUID = 1;

        UnsuitableFileException(String problem) {
            super(problem);
        }
    }

    private SmallFileReader() {}

    /**
     * Reads a whole file.
     *
     * @param what the kind of file, for error messages
     * @param file the path of the file
     * @throws BadSecurityFileException if the file cannot be read, or is longer than 1 MiB
     */
    public static byte[] read(String what, Path file) throws BadSecurityFileException {
        try {
            return read(file, MAX_BYTES);
        } catch (IOException failed) {
            throw new BadSecurityFileException(what, file, describe(failed));
        }
    }

    /**
     * Reads a whole file of at most {@code maxBytes}, which is a multiple of 1 KiB.
     *
     * @throws IOException if that fails. {@link #describe} puts it into words
     */
    public static byte[] read(Path file, int maxBytes) throws IOException {
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        // Reading another kind of file, such as a pipe, may block or never end.
        if (!attributes.isRegularFile()) {
            throw new UnsuitableFileException(attributes.isDirectory() ? "is a directory" : "is not a regular file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            // The size in the attributes is 0 for files in /proc, and other files may grow meanwhile.
            byte[] bytes = in.readNBytes(maxBytes + 1);
            if (bytes.length > maxBytes) {
                throw new UnsuitableFileException(
                        "is longer than " + (maxBytes < MIB ? maxBytes / 1024 + " KiB" : maxBytes / MIB + " MiB"));
            }
            return bytes;
        }
    }

    /** Like {@link #read}, for a file whose name may be a password by mistake. */
    public static byte[] readPassword(Path file) throws BadSecurityFileException {
        Path shown = SecretMasker.passwordFile(file);
        if (!shown.equals(file)) {
            String problem = Files.notExists(file) ? "no such file" : "cannot be read";
            throw new BadSecurityFileException("password", shown, problem + ". " + SecretMasker.MAY_BE_PASSWORD);
        }
        return read("password", file);
    }

    /** Returns why a file could not be read, as a phrase to put after its name. */
    public static String describe(IOException failed) {
        if (failed instanceof UnsuitableFileException) {
            return String.valueOf(failed.getMessage());
        }
        if (failed instanceof NoSuchFileException) {
            return "no such file";
        }
        if (failed instanceof AccessDeniedException) {
            return "permission denied";
        }
        // The message of a FileSystemException repeats the name.
        return "cannot be read: "
                + (failed instanceof FileSystemException ofFile ? ofFile.getReason() : failed.getMessage());
    }
}

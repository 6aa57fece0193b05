package io.claviger.tls;

import io.claviger.internal.SecretMasker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Reads small files that users provide, such as keys. It accepts only regular files of a limited size, and reports
 * errors in plain words.
 */
public final class SmallFileReader {
    private static final int MAX_BYTES = 1024 * 1024;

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
            if (Files.isDirectory(file)) {
                throw new BadSecurityFileException(what, file, "is a directory");
            }
            // Reading another kind of file, such as a pipe, may block or never end.
            if (Files.exists(file) && !Files.isRegularFile(file)) {
                throw new BadSecurityFileException(what, file, "is not a regular file");
            }
            try (InputStream in = Files.newInputStream(file)) {
                byte[] bytes = in.readNBytes(MAX_BYTES + 1);
                if (bytes.length > MAX_BYTES) {
                    throw new BadSecurityFileException(what, file, "is longer than 1 MiB");
                }
                return bytes;
            }
        } catch (IOException failed) {
            throw new BadSecurityFileException(what, file, describe(failed));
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

    private static String describe(IOException failed) {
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

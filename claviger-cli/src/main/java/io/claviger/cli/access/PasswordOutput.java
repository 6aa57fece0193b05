package io.claviger.cli.access;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Optional;

/** Standard output as the only place of a new password. It is often redirected to a file. */
final class PasswordOutput {
    private final OutputStream out;

    /** The file of the redirection; empty for a terminal or a pipe, and if the system does not name it. */
    private final Optional<Path> file;

    PasswordOutput(OutputStream out) {
        this.out = out;
        this.file = out instanceof FileOutputStream ? redirection() : Optional.empty();
    }

    private static Optional<Path> redirection() {
        try {
            return Optional.of(Path.of("/proc/self/fd/1").toRealPath()).filter(Files::isRegularFile);
        } catch (IOException unnamed) {
            return Optional.empty();
        }
    }

    /** Returns whether the output goes to this file. */
    boolean is(Path other) throws IOException {
        return file.isPresent() && Files.exists(other) && Files.isSameFile(file.get(), other);
    }

    /** Prints a password. In a file, it is on the disk when this returns. */
    void print(String password) throws IOException {
        try {
            out.write((password + "\n").getBytes(StandardCharsets.US_ASCII));
            out.flush();
            if (file.isPresent()) {
                ((FileOutputStream) out).getFD().sync();
            }
        } catch (IOException failed) {
            throw new IOException("the password cannot be written to standard output: " + failed.getMessage(), failed);
        }
    }

    /** Returns the file of the redirection, if it is empty. */
    Optional<Path> emptyFile() {
        return file.filter(path -> path.toFile().length() == 0);
    }

    /** Returns a warning if other users may read the password. */
    Optional<String> warning() {
        return file.filter(PasswordOutput::isPublic)
                .map(path -> "other users can read the password. Run: chmod o-r " + path);
    }

    private static boolean isPublic(Path path) {
        try {
            return Files.getPosixFilePermissions(path).contains(PosixFilePermission.OTHERS_READ)
                    && Files.getPosixFilePermissions(path.resolveSibling("."))
                            .contains(PosixFilePermission.OTHERS_EXECUTE);
        } catch (IOException unknown) {
            return false;
        }
    }
}

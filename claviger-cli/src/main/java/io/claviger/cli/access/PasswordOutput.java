package io.claviger.cli.access;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Optional;

/** Prints a new password to standard output, which gets its only copy. The output is often redirected to a file. */
final class PasswordOutput {
    private final OutputStream out;

    /** The file of the redirection; empty for a terminal or a pipe, and if the system does not name it. */
    private final Optional<Path> file;

    /** Whether the output is discarded, which also happens if it was closed. */
    private final boolean discarded;

    PasswordOutput(OutputStream out) {
        this(out, out instanceof FileOutputStream ? redirection() : Optional.empty());
    }

    /** @param target where the output goes, if the system names it */
    PasswordOutput(OutputStream out, Optional<Path> target) {
        this.out = out;
        this.file = target.filter(Files::isRegularFile);
        this.discarded = target.equals(Optional.of(Path.of("/dev/null")));
    }

    private static Optional<Path> redirection() {
        try {
            return Optional.of(Path.of("/proc/self/fd/1").toRealPath());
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

    /** Returns a warning if the password is lost, or if other users may read it. */
    Optional<String> warning() {
        if (discarded) {
            return Optional.of(
                    "the password is lost, because standard output is closed or /dev/null. For another one, add --new-password >FILE");
        }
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

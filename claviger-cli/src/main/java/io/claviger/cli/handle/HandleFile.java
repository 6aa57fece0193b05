package io.claviger.cli.handle;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.LockFormatter;
import io.claviger.internal.text.SecretMasker;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.TextFileDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/**
 * The file of a handle, opened for writing. The methods throw a {@link BadOptionException} for each problem with it.
 *
 * <p>An open file has the system's lock. Without it, a second {@code acquire} could overwrite a handle whose request has
 * not reached the server yet. The file is written in place and never deleted, so its name keeps that lock.
 */
public final class HandleFile implements AutoCloseable {
    static final String OPTION = "--handle";

    /** Enough for the longest name of a lock. */
    private static final int MAX_BYTES = 2 * 1024 * 1024;

    private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rw-------");

    private final Path path;
    private final FileChannel channel;

    private HandleFile(Path path, FileChannel channel) {
        this.path = path;
        this.channel = channel;
    }

    /** Reads the handle in a file or a pipe. */
    static LockHandle read(Path path) {
        String remedy = "Pass the unchanged file that claviger acquire has written";
        try (InputStream in = Files.newInputStream(path)) {
            return parse(in, path, remedy).orElseThrow(() -> bad(path, "is empty. " + remedy));
        } catch (NoSuchFileException missing) {
            throw bad(path, "does not exist. " + remedy);
        } catch (AccessDeniedException denied) {
            throw bad(
                    path,
                    "cannot be read: permission denied. claviger acquire makes it private, so run this command as the"
                            + " same user, or let this user read the file");
        } catch (IOException failed) {
            throw bad(path, "cannot be read: " + reason(failed) + ". " + remedy);
        }
    }

    /** Opens or creates a file, and locks it. Changes nothing in an existing one. */
    public static HandleFile open(Path path) {
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw bad(path, "is not a regular file. Name a new file");
        }
        HandleFile file;
        try {
            Set<StandardOpenOption> options =
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            file = new HandleFile(path, FileChannel.open(path, options, PosixFilePermissions.asFileAttribute(PRIVATE)));
        } catch (IOException failed) {
            throw notWritable(path, failed);
        }
        try {
            file.lock();
            return file;
        } catch (BadOptionException refused) {
            file.close();
            throw refused;
        }
    }

    private void lock() {
        boolean isLocked;
        try {
            isLocked = channel.tryLock() != null;
        } catch (OverlappingFileLockException withinThisProcess) {
            isLocked = false;
        } catch (IOException failed) {
            throw notWritable(path, failed);
        }
        if (!isLocked) {
            throw bad(path, "is in use by another claviger acquire. Give each one a file of its own");
        }
    }

    /** Returns the handle that the file had when it was opened; empty if it was new or empty. */
    public Optional<LockHandle> previous() {
        try {
            return parse(Channels.newInputStream(channel), path, "It was not overwritten. Name a new file");
        } catch (IOException failed) {
            throw bad(path, "cannot be read: " + reason(failed) + ". Name a new file");
        }
    }

    /** Replaces the content. It is on the disk when this returns. */
    public void write(LockHandle handle) {
        try {
            Files.setPosixFilePermissions(path, PRIVATE);
            Channels.newOutputStream(channel.truncate(0)).write((handle.line() + "\n").getBytes(US_ASCII));
            channel.force(true);
        } catch (IOException failed) {
            throw notWritable(path, failed);
        }
    }

    /** Checks that the name still leads to a handle. Call it last: reading the file again ends the system's lock. */
    public void requireUnchanged(LockHandle handle) {
        if (!Files.exists(path) || !read(path).equals(handle)) {
            throw bad(path, "was removed or replaced during the wait. Name a file that nothing else uses");
        }
    }

    /** Returns an error about this file. */
    public BadOptionException bad(String problem) {
        return bad(path, problem);
    }

    private static BadOptionException bad(Path path, String problem) {
        return new BadOptionException(
                OPTION, LockFormatter.quoted(SecretMasker.hideRandomWord(path.toString())) + " " + problem);
    }

    private static Optional<LockHandle> parse(InputStream in, Path path, String remedy) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES);
        try {
            String line = StrayCharacters.remove(TextFileDecoder.decode(bytes));
            // A file of zeros or control characters is not empty, and must not be overwritten.
            return new String(bytes, US_ASCII).isBlank() ? Optional.empty() : Optional.of(LockHandle.parse(line));
        } catch (IllegalArgumentException wrong) {
            throw bad(path, wrong.getMessage() + ". " + remedy);
        }
    }

    private static BadOptionException notWritable(Path path, IOException failed) {
        return bad(path, "cannot be written: " + reason(failed) + ". No lock was taken. Name another file");
    }

    private static String reason(IOException failed) {
        if (failed instanceof NoSuchFileException) {
            return "its directory does not exist";
        }
        if (failed instanceof AccessDeniedException) {
            return "permission denied";
        }
        return String.valueOf(failed instanceof FileSystemException ofFile ? ofFile.getReason() : failed.getMessage());
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException failed) {
            // A handle is on the disk already, and the system's lock ends with this process.
        }
    }
}

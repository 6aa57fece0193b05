package io.claviger.server.wire;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Objects;

/**
 * A unix socket that is a file which only its owner may open, unless the server opens it to all users.
 *
 * <p><b>Creation.</b> {@code bind} creates the file with the permissions that the umask allows. A {@code chmod}
 * afterwards would be too late for clients that have already connected. The umask cannot be changed for a moment
 * either, because it belongs to the whole process. So the socket is created in a temporary folder that only its owner
 * may enter. There it gets its permissions, and then it is moved to its final path.
 *
 * <p><b>Existing files.</b> If a server was killed, its socket is still there, but no server listens on it. Such a
 * socket is replaced. A socket with a running server is not replaced, and neither are other files, such as symbolic
 * links. A lock file lets only one starting server at a time check and replace the socket.
 */
final class UnixSocketFile {
    private static final String PRIVATE_FOLDER = "rwx------";
    private static final String PRIVATE_FILE = "rw-------";
    private static final String PUBLIC_FILE = "rw-rw-rw-";
    private static final int TYPE_MASK = 0170000;
    private static final int SOCKET_TYPE = 0140000;

    /** The longest path of a socket in bytes, which is a limit of Linux. */
    private static final int MAX_PATH_BYTES = 107;

    /** How many connections may wait in the kernel until the server accepts them. */
    private static final int BACKLOG = 64;

    /** The maximum number of attempts if the name of the temporary folder is taken. */
    private static final int MAX_ATTEMPTS = 5;

    private final Path file;
    private final ServerSocketChannel channel;
    private final Object key;

    private UnixSocketFile(Path file, ServerSocketChannel channel, Object key) {
        this.file = file;
        this.channel = channel;
        this.key = key;
    }

    /**
     * Creates the socket. Clients can connect when this method returns.
     *
     * @throws SocketFileException if the socket cannot be created; then nothing of it is left
     */
    static UnixSocketFile create(Path requested) throws SocketFileException {
        Path file = requested.toAbsolutePath();
        if (file.getFileName() == null) {
            throw SocketFileException.unusable(file + " is not a file name");
        }
        int bytes = file.toString().getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_PATH_BYTES) {
            // The socket could be created under a shorter path, but clients could not connect to it.
            throw SocketFileException.unusable(file + " cannot be created: its path has " + bytes + " bytes, and "
                    + MAX_PATH_BYTES + " are the most");
        }
        try {
            Path folder = privateFolder(file);
            try {
                return create(file, folder);
            } finally {
                Files.deleteIfExists(inside(folder));
                Files.deleteIfExists(folder);
            }
        } catch (IOException | UnsupportedOperationException failed) {
            throw SocketFileException.unusable(file + " cannot be created: " + reason(failed));
        }
    }

    Path file() {
        return file;
    }

    ServerSocketChannel channel() {
        return channel;
    }

    /** Lets all users connect, or only the owner. Does nothing if another file has replaced the socket. */
    void openToAllUsers(boolean open) throws IOException {
        if (key(file).equals(key)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(open ? PUBLIC_FILE : PRIVATE_FILE));
        }
    }

    /** Deletes the file if it is still the one that this object created. Must be called while the channel is open. */
    void remove() throws IOException {
        // No other file can get the inode while the socket is open. So if the keys are equal, this is the same file.
        try {
            if (key(file).equals(key)) {
                Files.deleteIfExists(file);
            }
        } catch (NoSuchFileException deleted) {
            // The file has already been deleted.
            return;
        }
    }

    private static UnixSocketFile create(Path file, Path folder) throws IOException, SocketFileException {
        ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            Path bound = inside(folder);
            channel.bind(UnixDomainSocketAddress.of(bound), BACKLOG);
            Files.setPosixFilePermissions(bound, PosixFilePermissions.fromString(PRIVATE_FILE));
            Object key = key(bound);
            publish(bound, file);
            return new UnixSocketFile(file, channel, key);
        } catch (IOException | SocketFileException | RuntimeException failed) {
            channel.close();
            throw failed;
        }
    }

    /** Moves a socket to its final path. Synchronized, because a file lock only keeps other processes out. */
    private static synchronized void publish(Path bound, Path file) throws IOException, SocketFileException {
        Path lockFile = file.resolveSibling("." + file.getFileName() + ".starting");
        try (FileChannel lock = FileChannel.open(lockFile, CREATE, READ, WRITE, LinkOption.NOFOLLOW_LINKS)) {
            if (lock.tryLock() == null || lock.size() > 0) {
                throw SocketFileException.inUse(file + " is in use: another server is starting, and holds " + lockFile);
            }
            try {
                clearPath(file);
                Files.move(bound, file);
            } finally {
                Files.delete(lockFile);
                // Another server may have opened the deleted file. This byte shows it that its lock is worthless.
                lock.write(ByteBuffer.allocate(1));
            }
        }
    }

    /**
     * Makes sure that no file exists at the path. Deletes a socket without a server.
     *
     * @throws SocketFileException if the file is not a socket, or a server listens on it
     */
    private static void clearPath(Path file) throws IOException, SocketFileException {
        if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        if (!isSocket(file)) {
            throw SocketFileException.unusable(file + " exists and is not a socket");
        }
        if (isLive(file)) {
            throw SocketFileException.inUse(file + " is in use: a server answers on it");
        }
        Files.deleteIfExists(file);
    }

    private static boolean isSocket(Path file) throws IOException {
        int mode = (int) Files.getAttribute(file, "unix:mode", LinkOption.NOFOLLOW_LINKS);
        return (mode & TYPE_MASK) == SOCKET_TYPE;
    }

    private static boolean isLive(Path file) throws IOException {
        try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            // Do not block: if many clients are waiting to be accepted, this connection would wait too. A full queue
            // also means that a server is running.
            probe.configureBlocking(false);
            hasRoom(probe, file);
            return true;
        } catch (ConnectException noServer) {
            return false;
        }
    }

    /**
     * Connects a channel that does not block. Returns false if too many clients are waiting to be accepted.
     *
     * @throws ConnectException if the file exists but no server listens
     */
    static boolean hasRoom(SocketChannel channel, Path file) throws IOException {
        try {
            return channel.connect(UnixDomainSocketAddress.of(file));
        } catch (ConnectException noServer) {
            throw noServer;
        } catch (SocketException fullOrForbidden) {
            // Only the message distinguishes a full queue from a missing permission, and it depends on the system's
            // language. So check the permission: write access to the file allows a user to connect.
            if (Files.isWritable(file)) {
                return false;
            }
            throw fullOrForbidden;
        }
    }

    /** Creates the temporary folder. Its name is short, because the path of a socket is limited to about 100 bytes. */
    private static Path privateFolder(Path file) throws IOException {
        SecureRandom random = new SecureRandom();
        for (int i = 0; ; i++) {
            String name = ".c" + Integer.toString(random.nextInt(Integer.MAX_VALUE), Character.MAX_RADIX);
            try {
                return Files.createDirectory(
                        file.resolveSibling(name),
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(PRIVATE_FOLDER)));
            } catch (FileAlreadyExistsException taken) {
                if (i == MAX_ATTEMPTS) {
                    throw taken;
                }
            }
        }
    }

    private static Path inside(Path folder) {
        return folder.resolve("s");
    }

    /** Returns the identity of a file, which is its device and inode. */
    private static Object key(Path file) throws IOException {
        return Objects.requireNonNull(
                Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                        .fileKey(),
                "a unix file has a key");
    }

    private static String reason(Exception failed) {
        if (failed instanceof NoSuchFileException) {
            return "there is no such directory";
        }
        if (failed instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (failed instanceof FileSystemException other && other.getReason() != null) {
            return other.getReason();
        }
        return failed.getMessage() == null ? failed.getClass().getSimpleName() : failed.getMessage();
    }
}

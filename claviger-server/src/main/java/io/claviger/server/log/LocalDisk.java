package io.claviger.server.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.stream.Stream;

/** The file system of this machine. Only the server's user can read the files, because the log contains secrets. */
class LocalDisk implements Disk {
    /** Returns a disk for the reader of another process's directory, which must not delete files. */
    static Disk withoutDeleting() {
        return new LocalDisk() {
            @Override
            public boolean delete(Path file) {
                return false;
            }
        };
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            createDirectory(parent);
        }
        Files.createDirectory(directory, PrivateFiles.DIRECTORY);
        if (parent != null) {
            syncDirectory(parent);
        }
    }

    /** Changes the owner of all files in a directory, for an administrator who prepares it for another user. */
    static void changeOwner(UserPrincipal owner, Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(each -> !each.endsWith(WriteAheadLog.LOST_AND_FOUND))
                    .toList()) {
                if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
                    changeOwner(owner, file);
                }
                if (!Files.getOwner(file).equals(owner)) {
                    Files.setOwner(file, owner);
                }
            }
        }
    }

    @Override
    public Closeable lock(Path directory) throws IOException {
        return DataDirectoryLock.acquire(directory);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName())).toList();
        }
    }

    @Override
    public SeekableByteChannel open(Path file, OpenOption... options) throws IOException {
        return PrivateFiles.open(file, options);
    }

    /** Maps the file, because a snapshot can be larger than the free memory. */
    @Override
    public ByteBuffer read(Path file) throws IOException {
        try (FileChannel opened = FileChannel.open(file, StandardOpenOption.READ)) {
            return opened.map(FileChannel.MapMode.READ_ONLY, 0, opened.size());
        }
    }

    @Override
    public void sync(SeekableByteChannel file) throws IOException {
        ((FileChannel) file).force(false);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        PrivateFiles.rename(from, to);
    }

    @Override
    public boolean delete(Path file) throws IOException {
        return Files.deleteIfExists(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        try (FileChannel opened = FileChannel.open(directory, StandardOpenOption.READ)) {
            opened.force(true);
        }
    }
}

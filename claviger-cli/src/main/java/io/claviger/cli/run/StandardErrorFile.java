package io.claviger.cli.run;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The standard error that this process shares with its command, if that is a regular file, even a deleted one. Needs Linux. */
final class StandardErrorFile implements LogTail.Source {
    private static final Path FILE = Path.of("/proc/self/fd/2");
    private static final Path DETAILS = Path.of("/proc/self/fdinfo/2");

    private static final int O_RDWR = 02;
    private static final int O_APPEND = 02000;

    static boolean exists() {
        return Files.isRegularFile(FILE);
    }

    @Override
    public Path path() {
        return FILE;
    }

    /** The file of Debian's cron may belong to root, so that this user cannot open it again. But it is open for reading too. */
    @Override
    public ByteBuffer read(long from, long to) throws IOException {
        if (!hasFlag(O_RDWR)) {
            return LogTail.Source.super.read(from, to);
        }
        // Closing this channel would close standard error. A read with a position leaves the shared offset alone.
        FileChannel channel = new FileInputStream(FileDescriptor.err).getChannel();
        ByteBuffer bytes = ByteBuffer.allocate((int) (to - from));
        while (bytes.hasRemaining() && channel.read(bytes, from + bytes.position()) > 0) {
            // The file may return its bytes in parts.
        }
        return bytes.flip();
    }

    /** Other jobs may append to the same log, but they do not move the offset of this descriptor. */
    @Override
    public long endOfOwnWrites() throws IOException {
        return hasFlag(O_APPEND) ? Long.parseLong(detail("pos:")) : Long.MAX_VALUE;
    }

    private static boolean hasFlag(int flag) throws IOException {
        return (Long.parseLong(detail("flags:"), 8) & flag) != 0;
    }

    private static String detail(String name) throws IOException {
        List<String> lines = Files.readAllLines(DETAILS);
        return lines.stream()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(name.length()).strip())
                .findFirst()
                .orElseThrow(() -> new IOException(DETAILS + " has no line " + name));
    }
}

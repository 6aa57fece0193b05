package io.claviger.server.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A read-only view of a write-ahead log that another process may be writing. All its files are opened at once, so they
 * stay readable although a snapshot replaces them meanwhile. Not thread-safe.
 */
public final class ReadOnlyWalView {
    /** The maximum number of attempts to read a directory. */
    private static final int MAX_ATTEMPTS = 5;

    private final Path directory;
    private final PinnedFilesDisk files;
    private final WalSegments segments;

    /** Reads a log. It is retried if the server has disturbed it. */
    @FunctionalInterface
    public interface ViewReader<T> {
        T read(ReadOnlyWalView log) throws IOException;
    }

    private ReadOnlyWalView(Path directory, PinnedFilesDisk files) throws IOException {
        this.directory = directory;
        this.files = files;
        this.segments = new WalSegments(files, directory.resolve(WriteAheadLog.LOG), WriteAheadLog.SEGMENT_BYTES);
    }

    /** Reads the log in a directory. Changes no file. <b>Blocks.</b> */
    public static <T> T read(Path directory, ViewReader<T> reader) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try (PinnedFilesDisk files = new PinnedFilesDisk()) {
                if (!files.list(directory).contains(WriteAheadLog.LOG)) {
                    throw new IOException(directory + " is not a data directory of a server");
                }
                DataDirectoryFormat.check(files, directory, WriteAheadLog.LOG);
                files.openAll(directory.resolve(WriteAheadLog.SNAPSHOT));
                files.openAll(directory.resolve(WriteAheadLog.LOG));
                return reader.read(new ReadOnlyWalView(directory, files));
            } catch (NoSuchFileException | DamagedLogException maybeTransient) {
                // A server may have deleted a file before it was opened.
                if (attempt == MAX_ATTEMPTS) {
                    throw maybeTransient;
                }
            }
        }
    }

    /** Passes the newest snapshot and the entries after it to a state. */
    public void replay(ReplicatedLog.ReplayTarget target) throws IOException {
        WriteAheadLog.read(files, directory, target);
    }

    /** Returns an entry that {@link #replay} has delivered, and some of those after it. */
    public List<byte[]> readFrom(long index) throws IOException {
        return segments.readFrom(index);
    }

    /** A disk on which the numbered files of some directories stay as they were, except that they may grow. */
    private static final class PinnedFilesDisk extends LocalDisk implements Closeable {
        private final Map<Path, List<String>> listings = new HashMap<>();
        private final Map<Path, FileChannel> channels = new HashMap<>();

        void openAll(Path folder) throws IOException {
            List<String> names =
                    super.list(folder).stream().filter(Disk::isNumber).toList();
            for (String name : names) {
                channels.put(folder.resolve(name), FileChannel.open(folder.resolve(name)));
            }
            listings.put(folder, names);
        }

        @Override
        public List<String> list(Path folder) throws IOException {
            List<String> names = listings.get(folder);
            return names == null ? super.list(folder) : names;
        }

        @Override
        public SeekableByteChannel open(Path file, OpenOption... options) throws IOException {
            FileChannel channel = channels.get(file);
            return channel == null ? super.open(file, options) : new UnclosableChannel(channel.position(0));
        }

        @Override
        public ByteBuffer read(Path file) throws IOException {
            FileChannel channel = channels.get(file);
            return channel == null ? super.read(file) : channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
        }

        @Override
        public boolean delete(Path file) {
            return false;
        }

        @Override
        public void close() throws IOException {
            for (FileChannel channel : channels.values()) {
                channel.close();
            }
        }
    }

    /** A channel that its user cannot close. */
    private record UnclosableChannel(FileChannel file) implements SeekableByteChannel {
        @Override
        public int read(ByteBuffer target) throws IOException {
            return file.read(target);
        }

        @Override
        public int write(ByteBuffer source) {
            throw new NonWritableChannelException();
        }

        @Override
        public long position() throws IOException {
            return file.position();
        }

        @Override
        public SeekableByteChannel position(long position) throws IOException {
            file.position(position);
            return this;
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public SeekableByteChannel truncate(long size) {
            throw new NonWritableChannelException();
        }

        @Override
        public boolean isOpen() {
            return file.isOpen();
        }

        @Override
        public void close() {}
    }
}

package io.claviger.server.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Appends blocks to a WAL segment. After an exception, the segment must not be written again before a restart. */
final class WalSegmentWriter implements Closeable {
    private final Disk disk;
    private final SeekableByteChannel file;
    private final WalBlockCodec format;
    private final int segmentBytes;
    private int end;

    /**
     * Creates a writer for an open segment.
     *
     * @param end the position of the next block
     */
    WalSegmentWriter(Disk disk, SeekableByteChannel file, WalBlockCodec format, int segmentBytes, int end) {
        this.disk = disk;
        this.file = file;
        this.format = format;
        this.segmentBytes = segmentBytes;
        this.end = end;
    }

    /** Creates an empty segment, durably. If this fails, the file is deleted. */
    static WalSegmentWriter create(Disk disk, Path path, int segmentBytes) throws IOException {
        disk.delete(path);
        SeekableByteChannel file = disk.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        try {
            WalBlockCodec format = WalBlockCodec.create();
            Channels.newOutputStream(file).write(format.pad());
            Disk.extend(file, segmentBytes);
            disk.sync(file);
            return new WalSegmentWriter(disk, file, format, segmentBytes, WalBlockCodec.SECTOR);
        } catch (IOException | RuntimeException | Error failed) {
            file.close();
            disk.delete(path);
            throw failed;
        }
    }

    /** Returns how many bytes are left for blocks. */
    int freeBytes() {
        return segmentBytes - end;
    }

    /** Writes entries as one block. Returns when they are durable. */
    void append(long firstIndex, List<byte[]> entries) throws IOException {
        byte[] block = format.encode(firstIndex, entries);
        if (block.length > freeBytes()) {
            throw new IllegalArgumentException(
                    "a block of " + block.length + " bytes, but " + freeBytes() + " are left");
        }
        file.position(end);
        Channels.newOutputStream(file).write(block);
        end += block.length;
        disk.sync(file);
    }

    /**
     * Marks the segment as full: an empty block indicates that another segment follows. So a missing one is noticed.
     */
    void seal(long nextIndex) throws IOException {
        if (freeBytes() >= WalBlockCodec.SECTOR) {
            append(nextIndex, List.of());
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}

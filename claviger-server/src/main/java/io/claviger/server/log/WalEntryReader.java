package io.claviger.server.log;

import io.claviger.server.log.WalBlockCodec.Block;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a run of durable entries from the middle of a WAL segment. A node does that beside two copies of its state, so
 * it has no room for the whole segment that {@link WalSegmentReader} takes. Thread-safe.
 */
final class WalEntryReader {
    /** No block is longer. */
    private static final int RUN_BYTES = WalBlockCodec.maxBytes(WriteAheadLog.SEGMENT_BYTES);

    private final Disk disk;
    private final int segmentBytes;

    /** The last block that was read. The search for the next run usually begins there. */
    private volatile @Nullable BlockPosition last;

    private record BlockPosition(Path file, long firstIndex, int begin) {}

    WalEntryReader(Disk disk, int segmentBytes) {
        this.disk = disk;
        this.segmentBytes = segmentBytes;
    }

    /** Returns an entry, and up to 1 MiB of those after it. A server may be writing to the end of the segment now. */
    List<byte[]> readFrom(Path file, long index) throws IOException {
        try (SeekableByteChannel in = disk.open(file, StandardOpenOption.READ)) {
            WalBlockCodec format = WalSegmentReader.readFormat(in, file, segmentBytes);
            int begin = findBlock(in, format, file, index);
            byte[] run = read(in, begin, RUN_BYTES);
            List<byte[]> entries = new ArrayList<>();
            for (Block block = format.decode(run, 0); block != null; block = format.decode(run, block.end())) {
                long known = index + entries.size() - block.firstIndex();
                if (known < 0 || known >= block.entries().size()) {
                    break;
                }
                entries.addAll(
                        block.entries().subList((int) known, block.entries().size()));
                last = new BlockPosition(file, block.firstIndex(), begin + block.begin());
            }
            if (entries.isEmpty()) {
                throw new DamagedLogException(file, begin, "entry " + index + " cannot be read");
            }
            return entries;
        }
    }

    /** Returns where the last block begins whose first entry is not after an index. Reads only the headers. */
    private int findBlock(SeekableByteChannel in, WalBlockCodec format, Path file, long index) throws IOException {
        BlockPosition known = last;
        int begin = known != null && known.file.equals(file) && known.firstIndex <= index
                ? known.begin
                : WalBlockCodec.SECTOR;
        for (int at = begin; at < segmentBytes; ) {
            byte[] header = read(in, at, WalBlockCodec.SECTOR);
            int length = format.endOfBlock(header, 0);
            if (length == 0 || format.firstIndexOf(header) > index) {
                break;
            }
            begin = at;
            at += length;
        }
        return begin;
    }

    private byte[] read(SeekableByteChannel in, int at, int maxBytes) throws IOException {
        byte[] bytes = new byte[Math.min(maxBytes, segmentBytes - at)];
        Channels.newInputStream(in.position(at)).readNBytes(bytes, 0, bytes.length);
        return bytes;
    }
}

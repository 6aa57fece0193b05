package io.claviger.server.log;

import io.claviger.server.log.ReplicatedLog.ReplayTarget;
import io.claviger.server.log.WalBlockCodec.Block;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a WAL segment. Distinguishes a torn block, whose write a power loss interrupted, from damage. */
final class WalSegmentReader {
    private static final Logger log = LoggerFactory.getLogger(WalSegmentReader.class);
    private static final byte[] ZEROS = new byte[WalBlockCodec.SECTOR];

    private final Path file;
    private final byte[] bytes;
    private final WalBlockCodec format;
    private final List<Block> blocks = new ArrayList<>();

    /** The position of the last intact block. */
    private int lastBegin = WalBlockCodec.SECTOR;

    private int end = WalBlockCodec.SECTOR;

    private WalSegmentReader(Path file, byte[] bytes, WalBlockCodec format) {
        this.file = file;
        this.bytes = bytes;
        this.format = format;
        for (Block block = format.decode(bytes, end); block != null; block = format.decode(bytes, end)) {
            blocks.add(block);
            lastBegin = block.begin();
            end = block.end();
        }
    }

    static WalSegmentReader read(Disk disk, Path file, int segmentBytes) throws IOException {
        try (SeekableByteChannel in = disk.open(file, StandardOpenOption.READ)) {
            WalBlockCodec format = readFormat(in, file, segmentBytes);
            byte[] bytes = new byte[segmentBytes];
            Channels.newInputStream(in.position(0)).readNBytes(bytes, 0, segmentBytes);
            return new WalSegmentReader(file, bytes, format);
        }
    }

    /** Checks the length of a segment that was just opened, and reads its first sector. */
    static WalBlockCodec readFormat(SeekableByteChannel in, Path file, int segmentBytes) throws IOException {
        if (in.size() != segmentBytes) {
            throw new DamagedLogException(file, in.size(), "it should have " + segmentBytes + " bytes");
        }
        WalBlockCodec format = WalBlockCodec.withPad(Channels.newInputStream(in).readNBytes(WalBlockCodec.SECTOR));
        if (format == null) {
            throw new DamagedLogException(file, 0, "the checksum of the first sector is wrong");
        }
        return format;
    }

    /**
     * Passes all entries with a greater index than {@code after} to a state.
     *
     * @param firstIndex the index of the first entry of this segment
     * @param after the index of the last entry that the state already contains
     * @param isBeingWritten whether a server was writing the bytes after the last intact block
     * @return the index of the last entry of this segment
     */
    long replay(long firstIndex, long after, ReplayTarget target, boolean isBeingWritten) throws DamagedLogException {
        requireIntact(isBeingWritten || !hasTrailingBytes(), end);
        long index = firstIndex - 1;
        for (Block block : blocks) {
            requireIntact(block.firstIndex() == index + 1, block.begin());
            for (byte[] entry : block.entries()) {
                index++;
                if (index > after) {
                    target.apply(index, entry);
                }
            }
        }
        return index;
    }

    /** Returns whether there are bytes after the last intact block. */
    boolean hasTrailingBytes() {
        return !isZero(end, bytes.length);
    }

    boolean hasMoreBlocksThan(WalSegmentReader earlier) {
        return end > earlier.end;
    }

    /**
     * Opens the newest segment for more blocks, and deletes an incomplete block.
     *
     * <p>The last intact block is written again, with zeros after it. An earlier process may have ended before the
     * fsync of that block, or because the fsync failed. In both cases the block can be in the memory of the operating
     * system but not on disk. After a failed fsync, another fsync alone would not write it.
     */
    WalSegmentWriter openForAppend(Disk disk) throws IOException {
        if (!blocks.isEmpty() && blocks.get(blocks.size() - 1).entries().isEmpty()) {
            throw new DamagedLogException(file, lastBegin, "the segment after it is missing");
        }
        if (hasTrailingBytes()) {
            requireIntact(isTorn(), end);
            log.warn("{}: dropped an incomplete block at byte {}. It was never confirmed.", file, end);
            Arrays.fill(bytes, end, bytes.length, (byte) 0);
        }
        SeekableByteChannel out = disk.open(file, StandardOpenOption.WRITE);
        try {
            out.position(lastBegin);
            Channels.newOutputStream(out).write(bytes, lastBegin, maxBlockEnd(end) - lastBegin);
            disk.sync(out);
            return new WalSegmentWriter(disk, out, format, bytes.length, end);
        } catch (IOException | RuntimeException | Error failed) {
            out.close();
            throw failed;
        }
    }

    /**
     * Returns whether the bytes after the last intact block can be an incomplete block, whose fsync never returned. In
     * that case at least one of its sectors is missing. No other block can follow, because the next block is written
     * only after the fsync.
     */
    boolean isTorn() {
        int tornEnd = format.endOfBlock(bytes, end);
        if (tornEnd > end) {
            return hasZeroSector(end, tornEnd) && isZero(tornEnd, bytes.length);
        }
        return isZero(end, end + WalBlockCodec.SECTOR)
                && !hasBlock(end, maxBlockEnd(end))
                && isZero(maxBlockEnd(end), bytes.length);
    }

    /** Returns the largest possible end of a block. */
    private int maxBlockEnd(int begin) {
        return Math.min(bytes.length, begin + WalBlockCodec.maxBytes(bytes.length));
    }

    private boolean hasBlock(int from, int to) {
        for (int at = from; at < to; at += WalBlockCodec.SECTOR) {
            if (format.decode(bytes, at) != null) {
                return true;
            }
        }
        return false;
    }

    private boolean hasZeroSector(int from, int to) {
        for (int at = from; at < to; at += WalBlockCodec.SECTOR) {
            if (isZero(at, at + WalBlockCodec.SECTOR)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether all sectors in this range consist of zeros. */
    private boolean isZero(int from, int to) {
        for (int at = from; at < to; at += WalBlockCodec.SECTOR) {
            if (!Arrays.equals(bytes, at, at + WalBlockCodec.SECTOR, ZEROS, 0, WalBlockCodec.SECTOR)) {
                return false;
            }
        }
        return true;
    }

    private void requireIntact(boolean intact, int offset) throws DamagedLogException {
        if (!intact) {
            throw new DamagedLogException(file, offset, "there is neither the next entry nor unused space");
        }
    }
}

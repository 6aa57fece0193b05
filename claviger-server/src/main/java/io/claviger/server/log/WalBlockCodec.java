package io.claviger.server.log;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the blocks of a WAL segment. A single write and a single fsync make a block durable.
 *
 * <p>A block begins at a sector of 512 bytes and fills its last sector with zeros:
 *
 * <pre>
 * 4 bytes  length of the data
 * 8 bytes  index of the first entry
 * 4 bytes  CRC-32C of the data
 * 4 bytes  CRC-32C of the above
 * data     each entry after its length in 4 bytes
 * </pre>
 *
 * <p>All blocks are XORed with the pad of their segment. The pad is the first sector of the segment: random bytes, with
 * their CRC-32C in the last 4. So no written sector consists of zeros, and no client can write an entry that looks like
 * a block. Disks write whole sectors. After a power loss, a sector therefore is either complete or still zero.
 */
final class WalBlockCodec {
    static final int SECTOR = 512;
    static final int HEADER = 20;

    /** A segment has room for at least this many blocks. */
    private static final int BLOCKS_PER_SEGMENT = 8;

    private static final int DATA_CHECKSUM_AT = 12;
    private static final int HEADER_CHECKSUM_AT = 16;
    private static final int PAD_CHECKSUM_AT = SECTOR - Integer.BYTES;

    private final byte[] pad;

    private WalBlockCodec(byte[] pad) {
        this.pad = pad;
    }

    /** An intact block, which occupies the bytes from {@code begin} to {@code end} of a segment. */
    record Block(int begin, int end, long firstIndex, List<byte[]> entries) {}

    /** Returns the format of a new segment, with a random pad. */
    static WalBlockCodec create() {
        byte[] pad = new byte[SECTOR];
        new SecureRandom().nextBytes(pad);
        ByteBuffer.wrap(pad).putInt(PAD_CHECKSUM_AT, checksum(pad, 0, PAD_CHECKSUM_AT));
        return new WalBlockCodec(pad);
    }

    /** Returns the format of a segment with this first sector, or null if the pad is damaged. */
    static @Nullable WalBlockCodec withPad(byte[] pad) {
        boolean intact = ByteBuffer.wrap(pad).getInt(PAD_CHECKSUM_AT) == checksum(pad, 0, PAD_CHECKSUM_AT);
        return intact ? new WalBlockCodec(pad) : null;
    }

    /** Returns the first sector of the segment. */
    byte[] pad() {
        return pad.clone();
    }

    /** Returns how many bytes an entry adds to a block. */
    static int size(byte[] entry) {
        return Integer.BYTES + entry.length;
    }

    /** Returns the length of the longest block in a segment. */
    static int maxBytes(int segmentBytes) {
        return segmentBytes / BLOCKS_PER_SEGMENT;
    }

    /** Rounds a length up to whole sectors. */
    private static int sectorBytes(int length) {
        return (length + SECTOR - 1) / SECTOR * SECTOR;
    }

    byte[] encode(long firstIndex, List<byte[]> entries) {
        int dataBytes = entries.stream().mapToInt(WalBlockCodec::size).sum();
        ByteBuffer block = ByteBuffer.allocate(sectorBytes(HEADER + dataBytes));
        block.putInt(dataBytes).putLong(firstIndex).position(HEADER);
        entries.forEach(entry -> block.putInt(entry.length).put(entry));
        block.putInt(DATA_CHECKSUM_AT, checksum(block.array(), HEADER, dataBytes));
        block.putInt(HEADER_CHECKSUM_AT, checksum(block.array(), 0, HEADER_CHECKSUM_AT));
        applyPad(block.array());
        return block.array();
    }

    /** Returns the intact block at a sector of a segment, or null. */
    @Nullable
    Block decode(byte[] segment, int at) {
        int end = endOfBlock(segment, at);
        if (end == at || end > segment.length) {
            return null;
        }
        byte[] bytes = plain(segment, at, end);
        ByteBuffer block = ByteBuffer.wrap(bytes);
        int dataBytes = block.getInt();
        long firstIndex = block.getLong();
        if (block.getInt() != checksum(bytes, HEADER, dataBytes)) {
            return null;
        }
        block.position(HEADER).limit(HEADER + dataBytes);
        List<byte[]> entries = new ArrayList<>();
        while (block.hasRemaining()) {
            byte[] entry = new byte[block.getInt()];
            block.get(entry);
            entries.add(entry);
        }
        return new Block(at, end, firstIndex, entries);
    }

    /** Returns where the block at a sector ends according to its header, or {@code at} if the header is not intact. */
    int endOfBlock(byte[] segment, int at) {
        if (at == segment.length) {
            return at;
        }
        byte[] sector = plain(segment, at, at + SECTOR);
        ByteBuffer header = ByteBuffer.wrap(sector);
        boolean intact = header.getInt(HEADER_CHECKSUM_AT) == checksum(sector, 0, HEADER_CHECKSUM_AT);
        return intact ? at + sectorBytes(HEADER + header.getInt()) : at;
    }

    /** Returns the index of the first entry of the block that begins with this sector, whose header is intact. */
    long firstIndexOf(byte[] sector) {
        return ByteBuffer.wrap(plain(sector, 0, SECTOR)).getLong(Integer.BYTES);
    }

    private byte[] plain(byte[] segment, int from, int to) {
        byte[] bytes = Arrays.copyOfRange(segment, from, to);
        applyPad(bytes);
        return bytes;
    }

    private void applyPad(byte[] sectors) {
        byte[] sector = new byte[SECTOR];
        for (int at = 0; at < sectors.length; at += SECTOR) {
            System.arraycopy(sectors, at, sector, 0, SECTOR);
            xor(sector, pad);
            System.arraycopy(sector, 0, sectors, at, SECTOR);
        }
    }

    /** Java uses vector instructions only if both arrays have the same index. */
    private static void xor(byte[] sector, byte[] pad) {
        for (int i = 0; i < sector.length; i++) {
            sector[i] ^= pad[i];
        }
    }

    private static int checksum(byte[] bytes, int from, int length) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, from, length);
        return (int) checksum.getValue();
    }
}

package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads a log while its server changes the files. */
class ReadOnlyWalViewTest {
    private static final int SEGMENT_BYTES = 64 << 10;

    @TempDir
    Path folder;

    private final List<Long> applied = new ArrayList<>();
    private final ReplicatedLog.ReplayTarget state = new ReplicatedLog.ReplayTarget() {
        @Override
        public void restore(long index, ByteBuffer snapshot) {}

        @Override
        public void apply(long index, byte[] entry) {
            applied.add(index);
        }
    };

    private Path writeThreeBlocks(Path log, int segmentBytes) throws IOException {
        WalSegments segments = new WalSegments(new LocalDisk(), Files.createDirectories(log), segmentBytes);
        try (WalSegmentWriter segment = segments.createNext()) {
            segments.begin(1);
            for (int index = 1; index <= 3; index++) {
                segment.append(index, List.of(new byte[] {(byte) index}));
            }
        }
        return log.resolve("1");
    }

    @Test
    void L23_filesThatTheServerDeletesStayReadable() throws IOException {
        DataDirectoryFormat.complete(new LocalDisk(), folder);
        Files.createDirectory(folder.resolve(WriteAheadLog.SNAPSHOT));
        Path segment = writeThreeBlocks(folder.resolve(WriteAheadLog.LOG), WriteAheadLog.SEGMENT_BYTES);

        List<byte[]> rest = ReadOnlyWalView.read(folder, log -> {
            Files.delete(segment);
            log.replay(state);
            return log.readFrom(3);
        });

        assertThat(applied).containsExactly(1L, 2L, 3L);
        assertThat(rest).containsExactly(new byte[] {3});
    }

    @Test
    void L23_aGapBeforeAWholeBlockIsDamageOnlyIfItStays() throws IOException {
        Path segment = writeThreeBlocks(folder, SEGMENT_BYTES);
        byte[] whole = Files.readAllBytes(segment);
        byte[] overtaken = whole.clone();
        Arrays.fill(overtaken, 2 * WalBlockCodec.SECTOR, 3 * WalBlockCodec.SECTOR, (byte) 0);
        Files.write(segment, overtaken);
        assertThatThrownBy(() -> new WalSegments(new LocalDisk(), folder, SEGMENT_BYTES).replay(0, state, true))
                .isInstanceOf(DamagedLogException.class);

        Queue<byte[]> contents = new ArrayDeque<>(List.of(overtaken, whole));
        Disk busy = new LocalDisk() {
            @Override
            public SeekableByteChannel open(Path file, OpenOption... options) throws IOException {
                return super.open(Files.write(file, contents.remove()), options);
            }
        };

        assertThat(new WalSegments(busy, folder, SEGMENT_BYTES).replay(0, state, true))
                .isEqualTo(1);
    }
}

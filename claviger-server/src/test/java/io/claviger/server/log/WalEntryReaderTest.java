package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalEntryReaderTest {
    private static final int LONG_BYTES = 300_000;

    @Test
    void everyEntryIsFoundInAnyOrder_inARunOfLimitedLength(@TempDir Path folder) throws IOException {
        WalSegments segments = new WalSegments(new LocalDisk(), folder, WriteAheadLog.SEGMENT_BYTES);
        List<byte[]> written = new ArrayList<>();
        try (WalSegmentWriter segment = segments.createNext()) {
            segments.begin(1);
            for (byte block = 0; block < 8; block++) {
                List<byte[]> entries = List.of(new byte[] {block}, Arrays.copyOf(new byte[] {block}, LONG_BYTES));
                segment.append(written.size() + 1, entries);
                written.addAll(entries);
            }
            segment.seal(written.size() + 1);
        }

        for (int index : List.of(1, 7, 8, 2, 16, 15, 6, 12)) {
            List<byte[]> run = segments.readFrom(index);
            assertThat(run).hasSizeBetween(1, 6);
            for (int i = 0; i < run.size(); i++) {
                assertThat(Arrays.equals(run.get(i), written.get(index - 1 + i)))
                        .isTrue();
            }
        }
        assertThat(segments.readFrom(1)).hasSize(6);
        assertThatThrownBy(() -> segments.readFrom(17)).isInstanceOf(DamagedLogException.class);
    }
}

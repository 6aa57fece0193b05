package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.log.SynchronousWal;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads a node's directory of format 2, so that a new version of JRaft or of this package cannot change it unnoticed. */
class StoredFormatTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "src/test/resources/directories/format-2",
                "../lab/compatibility/released-data/cdc70433/cluster-stopped"
            })
    @Tag("full")
    void S12_aDirectoryOfFormat2_hasItsRecordsItsEntriesAndItsVote(Path fixture, @TempDir Path folder)
            throws Exception {
        ReleasedData.unpack(fixture, folder);
        Path node = folder.resolve("data/a");

        LegacyJournalConverter.convert(node.resolve("cluster"));

        // Half of the records are only in the snapshot, and the others only in the journal.
        NodeBackup stored = NodeBackup.of(node).orElseThrow();
        assertThat(stored.backup().records()).isEqualTo(16);
        JournalLogStorage storage = new JournalLogStorage(
                SynchronousWal.open(node.resolve("cluster/jraft/journal")), new RaftJournalIndex(), new DiskEvents());
        try {
            assertThat(storage.getFirstLogIndex()).isGreaterThan(1);
            assertThat(storage.getLastLogIndex()).isEqualTo(stored.entry());
            assertThat(storage.content().vote().term()).isGreaterThanOrEqualTo(stored.term());
        } finally {
            storage.journal().close();
        }
    }
}

package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RefCountedSnapshotTest {
    private static final Path SNAPSHOT = Path.of("snapshot_7");

    @ParameterizedTest
    @ValueSource(strings = {"Input/output error", "I/O error", "Bad message", "Structure needs cleaning"})
    void aFileThatTheDiskCannotDeliverIsDamaged(String reason) throws IOException {
        assertThat(RefCountedSnapshot.damageOf(SNAPSHOT, new IOException(reason)))
                .hasMessageContainingAll("is damaged", reason);
        assertThat(RefCountedSnapshot.damageOf(SNAPSHOT, new FileSystemException("state", null, reason)))
                .hasMessageContainingAll("is damaged", reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Too many open files", "Cannot allocate memory", "Map failed"})
    void aLackOfResourcesIsNoDamage(String reason) {
        IOException cause = new FileSystemException("state", null, reason);

        assertThatThrownBy(() -> RefCountedSnapshot.damageOf(SNAPSHOT, cause)).isSameAs(cause);
    }
}

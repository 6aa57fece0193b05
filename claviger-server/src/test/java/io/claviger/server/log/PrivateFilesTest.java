package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateFilesTest {
    @Test
    void theTargetOfALinkKeepsItsMode(@TempDir Path folder) throws IOException {
        Set<PosixFilePermission> shared = PosixFilePermissions.fromString("rw-r--r--");
        Path target = Files.setPosixFilePermissions(Files.createFile(folder.resolve("target")), shared);
        PrivateFiles.restrict(Files.createSymbolicLink(folder.resolve("link"), target));
        assertThat(Files.getPosixFilePermissions(target)).isEqualTo(shared);
    }
}

package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.FileSystemException;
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

    @Test
    void aReplacementTakesTheModeOfAFileOfItsGroup(@TempDir Path folder) throws IOException {
        Path file = readableByGroup(folder);
        replace(file);
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
    }

    @Test
    void theReplacementOfAFileOfAnotherGroupStaysPrivate(@TempDir Path folder) throws IOException {
        Path file = readableByGroup(folder);
        int ownGroup = (int) Files.getAttribute(file, "unix:gid");
        try {
            Files.setAttribute(file, "unix:gid", ownGroup + 1);
        } catch (FileSystemException refused) {
            abort("only root can give a file to any group");
        }
        replace(file);
        assertThat(Files.getAttribute(file, "unix:gid")).isEqualTo(ownGroup);
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    private static Path readableByGroup(Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("file"), "old");
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    }

    private static void replace(Path file) throws IOException {
        Path next = file.resolveSibling("next");
        PrivateFiles.createIfMissing(next);
        PrivateFiles.rename(Files.writeString(next, "new"), file);
        assertThat(file).hasContent("new");
    }
}

package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Gives {@code backup} and {@code restore} the wrong files. */
class BackupCommandsTest {
    @TempDir
    private static Path shared;

    @TempDir
    private Path folder;

    @BeforeAll
    static void backUpAServer() throws Exception {
        TestServer.builder().dataDirectory(shared.resolve("data")).start().close();
        assertThat(claviger("backup", "--data-dir", shared.resolve("data"), backup())
                        .status())
                .isZero();
    }

    private static Path backup() {
        return shared.resolve("backup");
    }

    /** Runs a command that needs no server, and waits for its end. */
    static InProcessCli claviger(Object... words) throws Exception {
        InProcessCli run = InProcessCli.start(
                connection -> {
                    throw new AssertionError("needs no server");
                },
                Stream.of(words).map(String::valueOf).toArray(String[]::new));
        run.status();
        return run;
    }

    private static void assertRefused(InProcessCli run, String reason) throws Exception {
        assertThat(run.status()).isEqualTo(1);
        assertThat(run.err().lines()).singleElement().asString().contains(reason);
    }

    @Test
    void aBackupOfTheWrongDirectoryKeepsTheFormerFile() throws Exception {
        Path file = Files.writeString(folder.resolve("file"), "former");
        assertRefused(claviger("backup", "--data-dir", folder.resolve("missing"), file), "missing");
        assertRefused(claviger("backup", "--data-dir", folder, file), "is not a data directory");
        assertRefused(claviger("backup", "--data-dir", file, file), "is not a directory");
        Files.writeString(folder.resolve("claviger.properties"), "format=3\nnode=a\n");
        assertRefused(claviger("backup", "--data-dir", folder, file), "the format is 3");
        assertThat(file).hasContent("former");
    }

    @Test
    void aTruncatedBackupCreatesNoDirectory() throws Exception {
        byte[] whole = Files.readAllBytes(backup());
        Path file = folder.resolve("cut");
        for (int length = 0; length < whole.length; length++) {
            Files.write(file, Arrays.copyOf(whole, length));
            assertRefused(claviger("restore", "--now", "--data-dir", folder.resolve("new"), file), file + " is ");
        }
        assertThat(folder.resolve("new")).doesNotExist();
    }

    @Test
    void aDataDirectoryIsNoBackup() throws Exception {
        assertRefused(claviger("restore", "--now", "--data-dir", folder, shared.resolve("data")), "is a directory");
    }

    @Test
    void aDirectoryTakesOnlyOneRestore() throws Exception {
        assertThat(claviger("restore", "--now", "--data-dir", folder, backup()).err())
                .isEmpty();
        assertRefused(claviger("restore", "--now", "--data-dir", folder, backup()), "has data already");
    }

    @Test
    void L23_theRootOfAnEmptyFileSystemTakesARestore() throws Exception {
        Path found = Files.writeString(
                Files.createDirectory(folder.resolve("lost+found")).resolve("#12"), "kept");

        assertThat(claviger("restore", "--now", "--data-dir", folder, backup()).status())
                .isZero();

        assertThat(found).hasContent("kept");
        assertThat(claviger("backup", "--data-dir", folder, folder.resolve("again"))
                        .status())
                .isZero();
    }
}

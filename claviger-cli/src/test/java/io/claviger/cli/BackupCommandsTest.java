package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives {@code backup} and {@code restore} the wrong files, and the configuration of a server. */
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

    private Path serverFile(String content) throws Exception {
        return Files.writeString(
                Files.createDirectories(folder.resolve(".config/claviger")).resolve("server.yaml"), content);
    }

    /** Runs a command with the test's folder as its home, checks its status, and returns all its output. */
    private String atHome(int status, Map<String, String> variables, Object... words) throws Exception {
        Map<String, String> environment = new HashMap<>(variables);
        environment.putIfAbsent("HOME", folder.toString());
        environment.put("XDG_STATE_HOME", folder.resolve("state").toString());
        InProcessCli run = InProcessCli.start(
                connection -> {
                    throw new AssertionError("needs no server");
                },
                environment,
                Stream.of(words).map(String::valueOf).toArray(String[]::new));
        assertThat(run.status()).as(run::err).isEqualTo(status);
        return run.err() + run.out();
    }

    @Test
    void theConfigurationNamesTheDirectory_unlessAnOptionOrAVariableDoes() throws Exception {
        Path config = serverFile("text-port: 7000\ndata-dir: ~/production");
        Path file = folder.resolve("file");
        String other = shared.resolve("data").toString();

        assertThat(atHome(0, Map.of(), "restore", "--now", "--config", config, backup()))
                .startsWith("restored")
                .contains("claviger serve --config " + config + "\n");
        assertThat(atHome(0, Map.of(), "backup", "--config", config, file))
                .startsWith("wrote")
                .contains(folder + "/production");
        assertThat(atHome(0, Map.of(), "backup", "--config", config, "--data-dir", other, file))
                .contains(other);
        assertThat(atHome(0, Map.of("CLAVIGER_DATA_DIR", other), "backup", "--config", config, file))
                .contains(other);
    }

    @Test
    void withAnotherConfiguredDirectory_theDefaultMustBeNamed() throws Exception {
        Path config = serverFile("data-dir: ~/production");
        Path file = Files.writeString(folder.resolve("file"), "the last backup");
        Path usual = folder.resolve("state/claviger");

        assertThat(atHome(2, Map.of(), "restore", "--now", backup()))
                .contains("add --config " + config, "add --data-dir " + usual);
        assertThat(usual).doesNotExist();
        assertThat(atHome(0, Map.of(), "restore", "--now", "--data-dir", usual, backup()))
                .startsWith("restored");
        assertThat(atHome(2, Map.of(), "backup", file)).contains(folder + "/production");
        Path moved = Files.move(config, folder.resolve("moved.yaml"));
        Map<String, String> variable = Map.of("CLAVIGER_CONFIG", moved.toString());
        assertThat(atHome(2, variable, "backup", file)).contains("add --config " + moved);
        assertThat(file).hasContent("the last backup");
        assertThat(atHome(0, variable, "backup", "--data-dir", usual, file)).startsWith("wrote");
        assertThat(folder.resolve("production")).doesNotExist();
    }

    @Test
    void besideTheService_aRestoreNeedsTheNameOfItsDirectory() throws Exception {
        // The configuration of the host is in HOME/host, which stands for /etc/claviger.
        Files.createFile(Files.createDirectories(folder.resolve("usr/lib/systemd/system"))
                .resolve("claviger.service"));
        Map<String, String> root = Map.of("HOME", folder.resolve("root").toString());
        Path usual = folder.resolve("state/claviger");

        assertThat(atHome(2, root, "restore", "--now", backup()))
                .contains("sudo -H -u claviger", "--data-dir " + usual);
        atHome(2, root, "restore", "--now", "--config", serverFile("text-port: 7000"), backup());
        assertThat(usual).doesNotExist();
        assertThat(atHome(0, root, "restore", "--now", "--data-dir", usual, backup()))
                .startsWith("restored");
        assertThat(atHome(0, root, "backup", folder.resolve("file"))).startsWith("wrote");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "text-port: 7000", "data-dir: ~/state/claviger/", "data-dir: ~/link/claviger", "[broken"})
    void aConfigurationWithoutAnotherDirectoryIsNoObstacle(String content) throws Exception {
        serverFile(content);
        Files.createSymbolicLink(folder.resolve("link"), Files.createDirectory(folder.resolve("state")));

        assertThat(atHome(0, Map.of(), "restore", "--now", backup())).startsWith("restored");
        assertThat(atHome(0, Map.of(), "backup", folder.resolve("file"))).startsWith("wrote");
    }

    @ParameterizedTest
    @CsvSource({
        "data-dri: /srv, Did you mean data-dir?",
        "volatile: true, has no data directory",
        "url: lock1, unknown key"
    })
    void aWrongConfigurationIsRefused(String content, String problem) throws Exception {
        assertThat(atHome(2, Map.of(), "restore", "--now", "--config", serverFile(content), backup()))
                .contains("server.yaml, line 1", problem);
        assertThat(folder.resolve("state")).doesNotExist();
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

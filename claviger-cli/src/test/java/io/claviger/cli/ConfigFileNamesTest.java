package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.cli.options.ConfigFileReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests where the relative file names of {@code --config} start from. */
class ConfigFileNamesTest {
    private static final Path WORKING_DIRECTORY = Path.of("").toAbsolutePath();

    @TempDir
    Path folder;

    @TempDir(factory = BelowWorkingDirectory.class)
    Path near;

    static final class BelowWorkingDirectory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
                throws IOException {
            return Files.createTempDirectory(WORKING_DIRECTORY.resolve("target"), "names");
        }
    }

    private Path relative(String name) {
        return WORKING_DIRECTORY.relativize(near.resolve(name));
    }

    private void assertStartsFrom(Path start, String key, Path name) throws Exception {
        // The options for TLS need these two.
        Map<String, Object> options = new TreeMap<>(Map.of("tls-cert", "/cert.pem", "tls-key", "/key.pem"));
        options.put(key, name);
        Path file = Files.write(
                folder.resolve("server.yaml"),
                options.entrySet().stream()
                        .map(option -> option.getKey() + ": " + option.getValue())
                        .toList());
        InProcessCli serve = InProcessCli.start(
                connection -> LockClient.connect("local:"), "serve", "--config", file.toString(), "--print-config");
        assertThat(serve.status()).as(serve.err()).isZero();
        assertThat(serve.out().lines())
                .contains(key + ": " + ConfigFileReader.yaml(start.resolve(name).toString()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"tls-cert", "tls-key", "client-ca", "node-ca", "password-file", "access-file"})
    void theWorkingDirectoryCountsForAFileThatIsOnlyThere(String key) throws Exception {
        Path name = relative("file");
        assertStartsFrom(folder, key, name);
        Files.createFile(name);
        assertStartsFrom(WORKING_DIRECTORY, key, name);
        Files.createDirectories(folder.resolve(relative("")));
        Files.createFile(folder.resolve(name));
        assertStartsFrom(folder, key, name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\uFEFF\r\n", "# the defaults\n"})
    void anEmptyFileIsRefused_butOneWithACommentIsNot(String content) throws Exception {
        Path file = Files.writeString(folder.resolve("server.yaml"), content);
        InProcessCli serve = InProcessCli.start(
                connection -> LockClient.connect("local:"), "serve", "--config", file.toString(), "--print-config");
        assertThat(serve.status()).isEqualTo(content.startsWith("#") ? 0 : 2);
        assertThat(serve.err().contains("is empty")).isEqualTo(!content.startsWith("#"));
    }

    @Test
    void theDirectoryOfTheSocketDecides() throws Exception {
        Path name = relative("admin.sock");
        assertStartsFrom(WORKING_DIRECTORY, "ipc-socket", name);
        Files.createDirectories(folder.resolve(relative("")));
        Files.createFile(name);
        assertStartsFrom(folder, "ipc-socket", name);
        assertStartsFrom(folder, "ipc-socket", Path.of("admin.sock"));
    }

    @Test
    void theDataDirectoryNeverDependsOnTheWorkingDirectory() throws Exception {
        assertStartsFrom(folder, "data-dir", Files.createDirectory(relative("data")));
    }
}

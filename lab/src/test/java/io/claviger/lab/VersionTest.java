package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.wire.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The version is the same everywhere, and {@code deploy/set-version} finds each place. */
class VersionTest {
    private static final Path ROOT = Path.of(System.getProperty("claviger.root"));
    private static final String SCRIPT = "deploy/set-version";
    private static final List<String> WITH_VERSION = List.of(
            "README.md",
            "clients/node/package.json",
            "clients/node/package-lock.json",
            "clients/python/src/claviger/__init__.py",
            "deploy/helm/Chart.yaml",
            "deploy/helm/values.yaml");

    private record Result(int status, String output) {}

    @TempDir
    private Path copy;

    @Test
    void allPlacesAgreeWithTheProgram() throws Exception {
        assertThat(setVersion(ROOT, "--check")).isEqualTo(new Result(0, Version.number() + "\n"));
    }

    @Test
    void oneCommandSetsItEverywhere() throws Exception {
        List<Path> files = copyFiles();

        assertThat(setVersion(copy, "98.7.6").status()).isZero();

        assertThat(setVersion(copy, "--check")).isEqualTo(new Result(0, "98.7.6\n"));
        for (Path file : files) {
            assertThat(Files.readString(copy.resolve(file))).as("%s", file).contains("98.7.6");
        }
        assertThat(setVersion(copy, Version.number()).status()).isZero();
        for (Path file : files) {
            assertThat(copy.resolve(file)).hasSameBinaryContentAs(ROOT.resolve(file));
        }
    }

    @Test
    void aPlaceThatDiffersIsNamed() throws Exception {
        copyFiles();
        Path chart = copy.resolve("deploy/helm/Chart.yaml");
        Files.writeString(
                chart, Files.readString(chart).replace("appVersion: " + Version.number(), "appVersion: 0.0.1"));

        Result result = setVersion(copy, "--check");

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.output()).contains("deploy/helm/Chart.yaml has 0.0.1");
    }

    @Test
    void aMistypedVersionChangesNothing() throws Exception {
        copyFiles();

        assertThat(setVersion(copy, "v1.2").status()).isEqualTo(2);

        assertThat(setVersion(copy, "--check")).isEqualTo(new Result(0, Version.number() + "\n"));
    }

    /** Copies the script, and the files that must have the version. Returns those. */
    private List<Path> copyFiles() throws IOException {
        Stream<String> modules = Files.readAllLines(ROOT.resolve("pom.xml")).stream()
                .filter(line -> line.contains("<module>"))
                .map(line -> line.replaceAll("</?module>", "").strip() + "/pom.xml");
        List<Path> files = Stream.of(Stream.of("pom.xml"), modules, WITH_VERSION.stream())
                .flatMap(names -> names.map(Path::of))
                .toList();
        for (Path file :
                Stream.concat(files.stream(), Stream.of(Path.of(SCRIPT))).toList()) {
            Files.createDirectories(copy.resolve(file).getParent());
            Files.copy(ROOT.resolve(file), copy.resolve(file));
        }
        return files;
    }

    private static Result setVersion(Path root, String argument) {
        Program.assumeInstalled("python3");
        Program.Result result = Program.of("python3", root.resolve(SCRIPT).toString(), argument)
                .mergeErr()
                .run();
        return new Result(result.status(), result.out());
    }
}

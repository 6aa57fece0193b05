package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a step of the workflow that publishes the image. */
class ReleaseWorkflowTest {
    @Test
    void theNameOfTheImageIsInLowerCase(@TempDir Path folder) throws Exception {
        String step = Files.readAllLines(Path.of("../.github/workflows/release.yml")).stream()
                .filter(line -> line.contains("ghcr.io/"))
                .findFirst()
                .orElseThrow()
                .replaceFirst("^ *run: ", "");
        Path variables = folder.resolve("variables");
        Map<String, String> environment =
                Map.of("GITHUB_REPOSITORY", "Acme/Claviger", "GITHUB_ENV", variables.toString());
        assertThat(CliPrograms.start(environment, List.of("bash", "-c", step))
                        .await()
                        .status())
                .isZero();
        assertThat(variables).hasContent("IMAGE=ghcr.io/acme/claviger");
    }
}

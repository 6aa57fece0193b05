package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keeps the faults of {@code lab/planted} in step with the sources. It plants none. */
class PlantedFaultsTest {
    private static final Path ROOT = Path.of(System.getProperty("claviger.root"));

    @Test
    void eachFaultStillApplies_andItsTestsExist() throws Exception {
        check(0, List.of());
    }

    @Test
    void aFaultThatDoesNotFitIsRefused(@TempDir Path folder) throws Exception {
        List<String> files = new ArrayList<>();
        for (String fault : List.of(
                "file: pom.xml\n- no such text\n+",
                "file: pom.xml\n- </module>\n+",
                "file: pom.xml\n- <modelVersion>",
                "file: missing.xml\n- <modelVersion>\n+",
                "file: pom.xml\n- <modelVersion>\n+\ntest: MissingTest",
                "pom.xml")) {
            files.add(Files.writeString(folder.resolve(files.size() + ".fault"), fault)
                    .toString());
        }
        assertThat(check(2, files))
                .contains(files)
                .contains("has it 0 times", "no file missing.xml", "no test MissingTest");
    }

    private static String check(int status, List<String> faults) throws Exception {
        assumeTrue(Files.exists(ROOT.resolve(".git")), "this is no checkout of git");
        List<String> command =
                new ArrayList<>(List.of("python3", ROOT.resolve("lab/planted").toString(), "--check"));
        command.addAll(faults);
        Process process;
        try {
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException missing) {
            return abort("there is no python3");
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(status);
        return output;
    }
}

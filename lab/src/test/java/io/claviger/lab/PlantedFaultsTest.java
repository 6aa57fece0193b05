package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.fixtures.Program;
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

    private static String check(int status, List<String> faults) {
        assumeTrue(Files.exists(ROOT.resolve(".git")), "this is no checkout of git");
        List<String> command =
                new ArrayList<>(List.of("python3", ROOT.resolve("lab/planted").toString(), "--check"));
        command.addAll(faults);
        Program.assumeInstalled("python3");
        Program.Result result = Program.of(command).mergeErr().run();
        assertThat(result.status()).as(result.out()).isEqualTo(status);
        return result.out();
    }
}

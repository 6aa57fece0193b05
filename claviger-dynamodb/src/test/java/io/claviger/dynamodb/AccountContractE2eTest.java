package io.claviger.dynamodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The program of {@code lab/aws-contract} leaves no table behind. It gets only the emulator, and no settings of this machine. */
@Tag("full")
class AccountContractE2eTest {
    private static Process start(String response) throws IOException {
        ProcessBuilder program = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                AccountContract.class.getName(),
                EmulatorFixture.running().endpoint().toString());
        program.environment().clear();
        program.environment()
                .putAll(Map.of(
                        "HOME", "/nonexistent",
                        "AWS_REGION", "eu-west-1",
                        "AWS_ACCESS_KEY_ID", "test",
                        "AWS_SECRET_ACCESS_KEY", "test",
                        "AWS_EC2_METADATA_DISABLED", "true"));
        Process process = program.redirectErrorStream(true).start();
        process.getOutputStream().write(response.getBytes(UTF_8));
        process.getOutputStream().close();
        return process;
    }

    private static List<String> tables() {
        return EmulatorFixture.running()
                .client()
                .listTables(all -> all.exclusiveStartTableName("claviger"))
                .join()
                .tableNames()
                .stream()
                .filter(name -> name.startsWith("claviger-contract-"))
                .toList();
    }

    @Test
    void withoutAYes_nothingIsCreated() throws Exception {
        Process process = start("");
        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
                .contains("the key test", "eu-west-1", "Continue?", "Nothing was created")
                .doesNotContain("creating");
        assertThat(process.waitFor()).isEqualTo(2);
    }

    @Test
    void afterAnInterrupt_theTablesAreDeleted() throws Exception {
        Process process = start("yes\n");
        try (BufferedReader output = process.inputReader(UTF_8)) {
            assertThat(output.lines()
                            .filter(line -> line.matches("creating .*-lynk"))
                            .findFirst())
                    .isPresent();
            assertThat(tables()).isNotEmpty();
            // Process.destroy would also close the output.
            process.toHandle().destroy();
            assertThat(output.lines()).anyMatch(line -> line.matches("deleted .*-lynk"));
            process.waitFor();
            assertThat(tables()).isEmpty();
        } finally {
            process.destroyForcibly();
        }
    }
}

package io.claviger.dynamodb;

import static io.claviger.fixtures.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The program of {@code lab/aws-contract} leaves no table behind. It gets only the emulator, and no settings of this machine. */
@Tag("full")
class AccountContractE2eTest {
    private static Program start(String response) {
        return Program.java(
                        AccountContract.class,
                        EmulatorFixture.running().endpoint().toString())
                .withoutVariables(".*")
                .environment(Map.of(
                        "HOME", "/nonexistent",
                        "AWS_REGION", "eu-west-1",
                        "AWS_ACCESS_KEY_ID", "test",
                        "AWS_SECRET_ACCESS_KEY", "test",
                        "AWS_EC2_METADATA_DISABLED", "true"))
                .input(response.getBytes(UTF_8))
                .mergeErr()
                .start();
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
    void withoutAYes_nothingIsCreated() {
        Program.Result result = start("").await();
        assertThat(result.out())
                .contains("the key test", "eu-west-1", "Continue?", "Nothing was created")
                .doesNotContain("creating");
        assertThat(result.status()).isEqualTo(2);
    }

    @Test
    void afterAnInterrupt_theTablesAreDeleted() {
        try (Program program = start("yes\n")) {
            await().atMost(Program.TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(program.out().lines()).anyMatch(line -> line.matches("creating .*-lynk")));
            assertThat(tables()).isNotEmpty();

            assertThat(program.terminate().out().lines()).anyMatch(line -> line.matches("deleted .*-lynk"));
            assertThat(tables()).isEmpty();
        }
    }
}

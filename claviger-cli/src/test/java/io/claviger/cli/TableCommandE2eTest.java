package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.Program;
import io.claviger.testkit.UnknownHost;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code claviger table} on an emulated DynamoDB. */
@Tag("full")
class TableCommandE2eTest {
    private static final AtomicInteger TABLES = new AtomicInteger();

    private final String table = "cli-" + TABLES.incrementAndGet();

    @SuppressWarnings("NullAway.Init") // set before each test
    private Map<String, String> environment;

    @BeforeEach
    void findEmulator() {
        environment = DynamoTestSettings.here();
    }

    private InProcessCli claviger(String... args) throws Exception {
        InProcessCli run = InProcessCli.start(new BackendClientFactory(), environment, args);
        run.status();
        return run;
    }

    private void assertRun(int status, String out, String err, String... args) throws Exception {
        InProcessCli run = claviger(args);
        assertThat(run.err()).isEqualTo(err);
        assertThat(run.out()).isEqualTo(out);
        assertThat(run.status()).isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource({"native, lockKey (S)", "lynk, lockKey (S)", "dynalock, 'id (S), name (sort key, S)'"})
    void create_list_delete(String layout, String key) throws Exception {
        String name = "layout-" + layout;
        assertRun(
                0,
                "created table " + name + ", layout " + layout + "\n",
                "",
                "table",
                "create",
                name,
                "--layout",
                layout);
        assertRun(
                0,
                "table " + name + " exists already, layout " + layout + "\n",
                "",
                "table",
                "create",
                name,
                "--layout=" + layout);
        InProcessCli listing = claviger("table", "list");
        assertThat(listing.out().lines().findFirst().orElseThrow()).matches("TABLE +LAYOUT +STATUS +PROTECTED +KEY");
        assertThat(listing.out().lines().filter(line -> line.startsWith(name + " ")))
                .singleElement()
                .asString()
                .matches(name + " +" + layout + " +ACTIVE +no +" + java.util.regex.Pattern.quote(key));
        assertThat(claviger("table", "list", "--json").out())
                .startsWith("{\"tables\":[{\"name\":")
                .contains("{\"name\":\"" + name + "\",\"layout\":\"" + layout
                        + "\",\"status\":\"ACTIVE\",\"deletion_protection\":false,\"key\":\"" + key
                        + "\",\"tags_read\":true}");
        assertRun(0, "deleted table " + name + "\n", "", "table", "delete", "--yes", name);
        assertRun(1, "", "claviger table delete: there is no table '" + name + "'\n", "table", "delete", "--yes", name);
    }

    @Test
    void create_ofAnotherLayout_isRefusedInALineThatNamesBoth() throws Exception {
        String advice = ". Choose another name, or use the address dynamodb:" + table + "?layout=native\n";
        claviger("table", "create", table);
        assertRun(
                1,
                "",
                "claviger table create: the table '" + table
                        + "' exists with the key lockKey (S), but the layout dynalock "
                        + "needs the key id (S), name (sort key, S)" + advice,
                "table",
                "create",
                table,
                "--layout",
                "dynalock");
        assertRun(
                1,
                "",
                "claviger table create: the table '" + table
                        + "' exists for the layout native, as its tags say, but the "
                        + "layout asked for is lynk; all who use a table must agree on it" + advice,
                "table",
                "create",
                table,
                "--layout",
                "lynk");
    }

    @Test
    void protectedTable_isNotDeleted() throws Exception {
        claviger("table", "create", table, "--deletion-protection");
        assertThat(claviger("table", "list").out()).containsPattern(table + " +native +ACTIVE +yes");
        assertRun(
                1,
                "",
                "claviger table delete: the table '" + table
                        + "' is protected against deletion. To switch this off: "
                        + "aws dynamodb update-table --table-name " + table
                        + " --no-deletion-protection-enabled\n",
                "table",
                "delete",
                "--yes",
                "--any",
                table);
    }

    @Test
    void foreignTable_isNeitherListedNorDeleted_unlessThatIsAskedFor() throws Exception {
        ForeignTables.create(table);
        InProcessCli listing = claviger("table", "list");
        assertThat(listing.out()).doesNotContain(table);
        assertThat(listing.err()).containsPattern("\\d+ tables? without a tag not shown. --all");
        assertThat(claviger("table", "list", "--all").out()).containsPattern(table + " +- +ACTIVE +no +pk \\(S\\)");
        assertRun(
                1,
                "",
                "claviger table delete: the table '" + table
                        + "' has no tag of Claviger or lynk, so it may contain other "
                        + "data. --any deletes it anyway\n",
                "table",
                "delete",
                "--yes",
                table);
        assertRun(0, "deleted table " + table + "\n", "", "table", "delete", "--yes", "--any", table);
    }

    @Test
    void delete_withoutATerminalAndWithoutYes_isAWrongUse_whateverTheEnvironmentSays() throws Exception {
        claviger("table", "create", table);
        Map<String, String> eager = new HashMap<>(environment);
        eager.put("CLAVIGER_YES", "true");
        InProcessCli run = InProcessCli.start(new BackendClientFactory(), eager, "table", "delete", table);
        assertThat(run.status()).isEqualTo(2);
        assertThat(run.err())
                .isEqualTo("claviger table delete: ignoring CLAVIGER_YES. Write --yes on the command line: "
                        + "a forgotten variable could do harm\n"
                        + "claviger table delete: cannot ask whether to delete the table '" + table
                        + "', because standard input is not a terminal. --yes deletes it without asking\n");
        assertThat(claviger("table", "list").out()).contains(table);
    }

    @Test
    void delete_asksAtATerminal() throws Exception {
        assumeTrue(
                OS.LINUX.isCurrentOs() && Files.isExecutable(Path.of("/usr/bin/script")),
                "needs script(1) of util-linux");
        claviger("table", "create", table);
        assertThat(deleteAtTerminal("n").out())
                .contains("Delete the table '" + table + "' and all that is in it? [y/N] ", "was not deleted");
        assertThat(deleteAtTerminal("y").out()).contains("deleted table " + table);
        assertThat(claviger("table", "list").out()).doesNotContain(table + " ");
    }

    private Program.Result deleteAtTerminal(String response) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                "sh", "-c", "answer=$1; shift; echo \"$answer\" | script -qec \"$*\" /dev/null", "_", response));
        command.addAll(CliPrograms.command("claviger", "table", "delete", table));
        return CliPrograms.start(DynamoTestSettings.environment(), command).await();
    }

    @Test
    void wrongUse_isNamed() throws Exception {
        assertWrong("TABLE is missing: claviger table create [options] TABLE", "create");
        assertWrong("'a b' is not a table name. It has 3 to 255 letters, digits, '_', '-' and '.'", "create", "a b");
        assertWrong("--layout expected one of [NATIVE, LYNK, DYNALOCK]", "create", "abc", "--layout", "nativ");
        assertWrong(
                "--endpoint-url 'localhost:8000' is not an address such as http://127.0.0.1:8000",
                "list",
                "--endpoint-url",
                "localhost:8000");
        assertWrong("unknown option --url", "--url", "dynamodb:x", "list");
        InProcessCli none = claviger("table");
        assertThat(none.status()).isEqualTo(2);
        assertThat(none.err()).contains("Usage: claviger table", "create", "list", "delete");
    }

    private void assertWrong(String message, String... words) throws Exception {
        List<String> all = new ArrayList<>(List.of("table"));
        all.addAll(List.of(words));
        InProcessCli run = claviger(all.toArray(String[]::new));
        assertThat(run.status()).isEqualTo(2);
        assertThat(run.out()).isEmpty();
        assertThat(run.err()).startsWith("claviger table ").contains(": " + message);
    }

    @Test
    void unreachableService_isOneLine() throws Exception {
        assertRun(
                125,
                "",
                "claviger table list: no response from DynamoDB: there is no host of the name " + UnknownHost.NAME
                        + "\n",
                "table",
                "list",
                "--endpoint-url",
                "http://" + UnknownHost.NAME + ":8000");
    }
}

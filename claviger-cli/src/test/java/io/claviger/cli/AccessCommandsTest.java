package io.claviger.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.server.access.AccessRules;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code claviger access} within this JVM. */
@Tag("full")
class AccessCommandsTest {
    private static final String BILLING = """
            # teams
            billing:
              users: [ada]
              limits: {sessions: 200}
              allow:
                "billing/*": [lock, write]
                nightly: [lock]
            """;

    @TempDir
    private Path folder;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path file;

    @BeforeEach
    void writeFile() throws Exception {
        file = Files.writeString(folder.resolve("access.yaml"), BILLING);
    }

    private InProcessCli access(int status, String line) throws Exception {
        InProcessCli run = InProcessCli.start(
                new BackendClientFactory(),
                Map.of("CLAVIGER_ACCESS_FILE", file.toString()),
                ("access " + line).split(" ", -1));
        assertThat(run.status()).as(run.err()).isEqualTo(status);
        return run;
    }

    private String password(String line) throws Exception {
        InProcessCli run = access(0, line);
        String printed = new String(run.bytes(), UTF_8);
        assertThat(printed).matches("[0-9a-f]{64}\n");
        assertThat(run.err() + Files.readString(file)).doesNotContain(printed.strip());
        return printed.strip();
    }

    private boolean accepts(String password) throws Exception {
        return AccessRules.read(file, true).byPassword(password.getBytes(UTF_8)).isPresent();
    }

    @Test
    void aPasswordIsReplacedInTwoSteps() throws Exception {
        Files.delete(file);
        String first = password("add ci --allow ci/*=lock");
        String second = password("add ci --new-password");
        assertThat(accepts(first) && accepts(second)).isTrue();
        access(0, "remove ci --old-passwords");
        assertThat(accepts(first)).isFalse();
        assertThat(accepts(second)).isTrue();
        access(0, "remove ci --all-passwords");
        assertThat(accepts(second)).isFalse();
    }

    @Test
    void partsAreAddedAndRemoved_andTheRestStays() throws Exception {
        assertThat(access(
                                0,
                                "add billing --allow nightly=read --allow a=b=admin --user bob --certificate b.example.org"
                                        + " --limit claims=5,record-bytes=1MiB")
                        .bytes())
                .isEmpty();
        assertThat(access(0, "ls").out())
                .contains("lock,read", "a=b", "certificate b.example.org, user ada, user bob")
                .contains("sessions=200 claims=5 record-bytes=1MiB");
        assertThat(access(0, "ls --json").out().replaceAll("\\s", ""))
                .contains("\"record_bytes\":1048576", "\"users\":[\"ada\",\"bob\"]");
        access(
                0,
                "remove billing --allow nightly=read --pattern a=b --user bob --certificate b.example.org"
                        + " --limit claims --limit record-bytes");
        assertThat(file).hasContent(BILLING);
        access(0, "remove billing");
        assertThat(file).hasContent("# teams\n{}\n");
    }

    @Test
    void theModeAndLinksStay() throws Exception {
        Path real = Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        file = Files.createSymbolicLink(folder.resolve("link.yaml"), real);
        password("add ci --allow ci/*=lock");
        assertThat(file).isSymbolicLink();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(real)))
                .isEqualTo("rw-r-----");
        assertThat(folder.toFile().list()).containsExactlyInAnyOrder("access.yaml", "link.yaml");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "2 | add ci                                | A new identity needs a role",
                "2 | add biling --new-password             | Did you mean billing?",
                "2 | add ci --allow ci/*=lokc              | Did you mean lock?",
                "2 | add ci --allow ci/*                   | has no '='",
                "2 | add ci --allow a*b=lock               | has a * before its end",
                "2 | add ci --allow a=lock --limit claim=5 | Did you mean claims?",
                "2 | add ci --allow a=lock --user ada      | 'ada' belongs to billing",
                "2 | add c:i --allow a=lock                | invalid identity",
                "2 | add ci --role lock                    | Did you mean --allow?",
                "1 | add billing --allow nightly=lock      | exists already",
                "1 | remove biling                         | Did you mean billing?",
                "1 | remove billing --pattern billing/     | Did you mean billing/*?",
                "1 | remove billing --user ada --user bob  | no user 'bob'",
                "1 | remove billing --allow nightly=write  | no role write for 'nightly'",
                "1 | remove billing --old-passwords        | no old password",
                "1 | remove billing --old-passwords=false  | name no part",
                "2 | check biling lock a                   | Did you mean billing?",
                "2 | check billing a lock                  | unknown role 'a'",
            })
    void aMistakeIsNamed_andChangesNothing(int status, String line, String message) throws Exception {
        InProcessCli run = access(status, line);
        assertThat(run.err()).contains(message);
        assertThat(run.bytes()).isEmpty();
        assertThat(file).hasContent(BILLING);
        assertThat(folder.toFile().list()).containsExactly("access.yaml");
    }

    @ParameterizedTest
    @CsvSource({"ls", "add ci --allow a=lock", "remove billing", "check billing lock a"})
    void anInvalidFileIsRefusedWithItsLine(String line) throws Exception {
        Files.writeString(file, BILLING + "  role: admin\n");
        assertThat(access(2, line).err()).contains("line 8: unknown field 'role'");
        assertThat(file).hasContent(BILLING + "  role: admin\n");
    }

    @Test
    void aFailedCommandCreatesNoFile() throws Exception {
        Files.delete(file);
        access(2, "add ci");
        assertThat(access(2, "remove ci").err()).contains("no such file");
        assertThat(folder).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "0 | billing lock billing/42                   | line 6",
                "0 | billing read billing/42                   | allowed by 'billing/*'",
                "0 | billing lock nightly/.item/a              | allowed by 'nightly'",
                "0 | billing read .claviger/once/nightly/1     | allowed by 'nightly'",
                "0 | billing write .claviger/once/billing/a/1  | allowed by 'billing/*'",
                "0 | shared admin *                            | has no entry for the shared password",
                "1 | billing write .claviger/once/nightly/1    | Add the role write for 'nightly'",
                "1 | billing lock hr/1                         | billing may not lock 'hr/1'. Add the role lock",
                "1 | billing read nightly                      | Add the role read",
                "1 | billing read *                            | Add the role read",
                "1 | billing admin billing/42                  | Add the role admin",
            })
    void checkNamesTheLineOrTheMissingRole(int status, String question, String response) throws Exception {
        assertThat(access(status, "check " + question).out()).contains(response);
    }

    @Test
    void aPatternInAnotherSyntaxIsAdded_andEachCommandWarns() throws Exception {
        String warning = "'hr/.*' looks like a regular expression";
        assertThat(access(0, "add billing --allow hr/.*=lock").err()).contains("WARNING: " + warning);
        assertThat(access(0, "ls").err()).contains("WARNING: line ", warning).hasLineCount(1);
        assertThat(access(1, "check billing lock hr/1").err()).contains(warning);
    }

    @Test
    void removingTheSharedIdentityLeavesItWithoutRoles_alsoIfItHadNoEntry() throws Exception {
        access(0, "remove shared");
        assertThat(AccessRules.read(file, true).shared().permissions()).isEmpty();
        access(0, "add shared --allow *=read");
        access(0, "remove billing");
        access(0, "remove shared");
        assertThat(AccessRules.read(file, true).shared().permissions()).isEmpty();
    }
}

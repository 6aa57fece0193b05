package io.claviger.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Identity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code claviger access add} with redirections, and with several processes. */
@Tag("full")
class AccessProcessE2eTest {
    @TempDir
    private Path folder;

    /** @param shell a line in which {@code "$@"} stands for the command */
    private Program add(String name, String shell) throws Exception {
        List<String> command = new ArrayList<>(List.of("bash", "-c", "cd \"$0\"; " + shell, folder.toString()));
        command.addAll(CliPrograms.command("claviger", "access", "add", name, "--allow", "a=lock"));
        return CliPrograms.start(Map.of("CLAVIGER_ACCESS_FILE", "access.yaml"), command);
    }

    @Test
    void concurrentCommandsLoseNoIdentity() throws Exception {
        List<Program> programs = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            programs.add(add("team" + i, "\"$@\""));
        }
        List<String> passwords = new ArrayList<>();
        for (Program program : programs) {
            passwords.add(program.await().out().strip());
        }
        AccessRules rules = AccessRules.read(folder.resolve("access.yaml"), true);
        assertThat(passwords)
                .map(password -> rules.byPassword(password.getBytes(UTF_8))
                        .map(Identity::name)
                        .orElse("lost"))
                .containsExactly("team0", "team1", "team2", "team3");
        assertThat(folder.toFile().list()).containsExactly("access.yaml");
    }

    @Test
    void ifThePasswordOrTheFileCannotBeWritten_nothingChanges() throws Exception {
        String before = "#".repeat(1020) + "\n";
        Path file = Files.writeString(folder.resolve("access.yaml"), before);
        Program.Result noOutput = add("ci", "\"$@\" >/dev/full").await();
        assertThat(noOutput.status()).isEqualTo(1);
        assertThat(noOutput.err()).contains("the password cannot be written", "The file is as it was");
        Program.Result noSpace = add("ci", "ulimit -f 1; \"$@\"").await();
        assertThat(noSpace.status()).isEqualTo(1);
        assertThat(noSpace.out()).isEmpty();
        assertThat(noSpace.err()).contains("The file is as it was");
        assertThat(add("ci", "\"$@\" >>access.yaml").await().err()).contains("standard output is the access file");
        assertThat(file).hasContent(before);
        assertThat(folder.toFile().list()).containsExactly("access.yaml");
    }

    @Test
    void aRepeatedCommandExplainsTheEmptiedPasswordFile() throws Exception {
        Files.writeString(folder.resolve("access.yaml"), "ci: {allow: {a: lock}}\n");
        Program.Result again = add("ci", "\"$@\" >ci.password").await();
        assertThat(again.status()).isEqualTo(1);
        assertThat(again.err()).contains("ci.password is empty now", "--new-password");
    }
}

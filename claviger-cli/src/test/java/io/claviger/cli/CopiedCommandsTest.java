package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.Gson;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.Seed;
import io.claviger.internal.text.ShellWords;
import io.claviger.server.ClavigerServer;
import java.io.File;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the commands that the terminal and the console offer for copying, with real shells. */
@ExtendWith(Seed.class)
class CopiedCommandsTest {
    private static final int RANDOM_NAMES = 60;
    private static final int[] ALPHABET = "a1 '\\\"$`!%=-~*?#;&|(){}[]<>^,\n\r\t\u001b\u007f\u009b\u00a0é\u202e\uf600🔑"
            .codePoints()
            .toArray();

    private static final List<String> NAMES = names();

    @TempDir
    private Path folder;

    private static List<String> names() {
        List<String> names = new ArrayList<>(List.of(
                "db/migrate",
                "-x",
                "--all",
                "--",
                "=ls",
                "a==ls",
                "%self",
                "~",
                "!!",
                "a!b",
                "a\\",
                "a\\\\b",
                "''",
                "a\\'; echo ran #",
                "$(echo ran)",
                "(echo ran)",
                "{a,b}",
                "a  b",
                "a\nb",
                "a\n",
                "-a\n\n",
                "a\r",
                "\u001b1",
                "\t!!%s\\n'",
                "-\t"));
        Random random = new Random(Seed.VALUE);
        for (int i = 0; i < RANDOM_NAMES; i++) {
            int[] name = random.ints(1 + random.nextInt(6), 0, ALPHABET.length)
                    .map(at -> ALPHABET[at])
                    .toArray();
            names.add(new String(name, 0, name.length));
        }
        return names;
    }

    private static List<String> commands() {
        return NAMES.stream()
                .map(name -> ShellWords.command("record", name).orElseThrow())
                .toList();
    }

    private static void assumeInstalled(String program) {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program))),
                "skipped: there is no " + program + " in PATH");
    }

    @ParameterizedTest
    @ValueSource(strings = {"bash", "zsh", "fish"})
    void aNameArrivesAsOneUnchangedArgument(String shell) throws Exception {
        assumeInstalled(shell);
        Path recorder = Files.writeString(folder.resolve("record"), "#!/bin/sh\nprintf '%s\\0' \"$@\" end\n");
        Files.setPosixFilePermissions(recorder, PosixFilePermissions.fromString("rwx------"));
        // As at a prompt, bash expands "!".
        String start = shell.equals("bash") ? "set -o history -o histexpand\n" : "";
        Path script = Files.writeString(folder.resolve("script"), start + String.join("\n", commands()) + "\n");
        Map<String, String> environment =
                Map.of("PATH", folder + ":" + System.getenv("PATH"), "HOME", folder.toString(), "LC_ALL", "C.UTF-8");
        Program.Result result = CliPrograms.start(environment, List.of(shell, script.toString()))
                .await();

        assertThat(result.err()).isEmpty();
        assertThat(result.out().split("end\0"))
                .containsExactlyElementsOf(NAMES.stream()
                        .map(name -> (name.startsWith("-") || name.endsWith("\n") ? "--\0" : "") + name + "\0")
                        .toList());
    }

    @Test
    void aCommandIsOnePrintableLine() {
        assertThat(commands()).allSatisfy(command -> assertThat(command).doesNotContainPattern("\\p{C}"));
    }

    @Test
    void aNameWithNulHasNoCommand_becauseShellsWouldDropIt() {
        assertThat(ShellWords.command("record", "a\0b")).isEmpty();
    }

    @Test
    void theConsoleWritesTheSameCommands() throws Exception {
        assumeInstalled("node");
        for (String file : List.of("text.js", "preact.js")) {
            try (InputStream in = ClavigerServer.class.getResourceAsStream("console/" + file)) {
                Files.copy(Objects.requireNonNull(in), folder.resolve(file));
            }
        }
        Files.writeString(folder.resolve("package.json"), "{\"type\": \"module\"}");
        Path script = Files.writeString(
                folder.resolve("commands.js"),
                "import {command} from './text.js';\nfor (const name of [..." + new Gson().toJson(NAMES)
                        + ", 'a\\0b']) console.log(command('record', name));",
                StandardCharsets.UTF_8);
        Program.Result result =
                CliPrograms.start(Map.of(), List.of("node", script.toString())).await();
        assertThat(result.out()).as(result.err()).isEqualTo(String.join("\n", commands()) + "\n\n");
    }
}

package io.claviger.internal.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FilePathParserTest {
    private final FilePathParser names = new FilePathParser("/ada", "/account");

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"~", "$HOME", "${HOME}"})
    void theHomeDirectoryIsExpanded_unlessItsLiteralNameHoldsData(String home) throws IOException {
        assertThat(names.file(home, folder)).hasToString("/ada");
        Path literal = Files.createDirectories(folder.resolve(home + "/data"));
        assertThat(names.dataDirectory(home + "/data", folder)).hasToString("/ada/data");
        Files.createFile(literal.resolve("claviger.properties"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> names.dataDirectory(home + "/data", folder))
                .withMessageContainingAll("'/ada/data'", "'" + literal + "'");
        assertThat(names.dataDirectory(literal.toString(), folder)).isEqualTo(literal);
    }

    @Test
    void theHomeOfTheAccountComesSecond_ifThereIsOne() {
        assertThat(new FilePathParser("", "/account").file("~/a")).hasToString("/account/a");
        assertThat(new FilePathParser("$HOME", "/account").defaultInHome("/a")).hasToString("/account/a");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new FilePathParser("", "?").defaultInHome("/a"))
                .withMessageContaining("this user has none. Set HOME");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new FilePathParser("/ada\r", "/account").defaultInHome("/a"))
                .withMessageContaining("HOME, which ends with a carriage return");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new FilePathParser("/home/$USER", "/account").defaultInHome("/a"))
                .withMessageContaining("placeholder '$USER'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "~bob/a",
                "%h/a",
                "a/claviger-%i",
                "%APPDATA%/a",
                "$STATE_DIRECTORY",
                "a/${app.dir}/b",
                "a/$(date)",
                "{{ dir }}/a",
                "?/a",
                "<DIR>",
                "$HOMES/a",
                "~/$USER"
            })
    void anyOtherPlaceholderIsRefused(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> names.file(text, folder))
                .withMessageContaining("has the placeholder");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> names.dataDirectory(text, folder))
                .withMessageContaining("has the placeholder");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b", "a/~", "./~", "a~", "c$/a", "100%", "a%20b", "%c3%a9", "ada's", "off"})
    void ordinaryNamesStay(String text) {
        assertThat(names.file(text, folder)).isEqualTo(folder.resolve(text));
        assertThat(names.dataDirectory(text, folder)).isEqualTo(folder.resolve(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"$a", "~bob", "a ", "'a'", "~/a"})
    void aFileThatHasExactlyTheGivenNameIsFound(String text) throws IOException {
        Path file = Files.createDirectories(folder.resolve(text));
        assertThat(names.file(text, folder)).isEqualTo(file);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\r", "a\n", "a ", " a", "a\t", "\"a\"", "'a'"})
    void strayCharactersAreRemovedFromFiles_andRefusedInDataDirectories(String text) throws IOException {
        assertThat(names.file(text, folder)).isEqualTo(folder.resolve("a"));
        for (String directory : new String[] {text, text + "/data"}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> names.dataDirectory(directory, folder))
                    .withMessageEndingWith("Correct the name");
        }
        Files.createDirectories(folder.resolve(text).resolve("log"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> names.dataDirectory(text, folder))
                .withMessageContaining("move the data");
    }
}

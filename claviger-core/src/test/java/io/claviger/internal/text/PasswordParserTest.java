package io.claviger.internal.text;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PasswordParserTest {
    @ParameterizedTest
    @ValueSource(strings = {"%s", "%s\r", "%s\r\n\r\n", "\n%s\n \n", "\uFEFF%s\n", " %s \t", "\"%s\"\r", "'\"%s\"'"})
    void strayCharactersDoNotBelongToIt(String form) {
        String text = form.replace("%s", "open sesame");
        assertThat(PasswordParser.parse(text)).isEqualTo("open sesame");
        assertThat(PasswordParser.ofClientFile(text.getBytes(UTF_8))).isEqualTo("open sesame");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PasswordParser.ofClientFile(("\uFEFF" + text).getBytes(UTF_16LE)))
                .withMessage("is not UTF-8. Save it with that encoding");
    }

    @Test
    void onlyAClientIgnoresFurtherLines() {
        assertThat(PasswordParser.ofClientFile("sesame\nnote\n".getBytes(UTF_8)))
                .isEqualTo("sesame");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PasswordParser.acceptedForms("# note\nsesame\n"))
                .withMessageContaining("a line break")
                .withMessageNotContaining("sesame");
    }

    @ParameterizedTest
    @ValueSource(strings = {"  ", "\"\"", "' '"})
    void aPasswordNeverBecomesEmpty(String text) {
        assertThat(PasswordParser.acceptedForms(text + "\n")).containsOnly(text);
    }
}

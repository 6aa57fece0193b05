package io.claviger.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the texts in JSON control neither a terminal nor a pipeline. */
class JsonPrinterTest {
    @ParameterizedTest
    @ValueSource(strings = {"a ###vso[task.complete]", "\"##[error]", "a\u202eb", "\udb40\udc41", "\u009b2J", "\ud800"})
    void aTextIsEscaped_andKeepsItsValue(String text) {
        String json = JsonPrinter.text(new JsonPrimitive(text));
        assertThat(json).matches("[ -~]*").doesNotContain("##");
        assertThat(JsonParser.parseString(json).getAsString()).isEqualTo(text);
    }

    @Test
    void otherTextStays() {
        assertThat(JsonPrinter.text(new JsonPrimitive("größe #1 😀"))).isEqualTo("\"größe #1 😀\"");
    }
}

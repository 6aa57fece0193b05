package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.options.BadOptionException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PoolItemParserTest {
    @ParameterizedTest
    @ValueSource(strings = {"$GPUS", "${GPUS}", "$(GPUS)", "gpu0,$SPARE"})
    void anUnreplacedVariableIsRefused(String text) {
        assertRefused(text, "was not replaced");
    }

    @ParameterizedTest
    @ValueSource(strings = {"gpu{0..3}", "gpu{0,1}", "a,db{1..2}.example"})
    void bracesThatTheShellHasNotExpandedAreRefused(String text) {
        assertRefused(text, "has braces");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a$,b$", "a{1},b{2}", "../a,../b"})
    void otherUsesOfTheseCharactersAreItems(String text) {
        assertThat(parse(text)).containsExactly(text.split(","));
    }

    private static void assertRefused(String text, String cause) {
        assertThatThrownBy(() -> parse(text))
                .isInstanceOf(BadOptionException.class)
                .hasMessageContaining(cause)
                .hasMessageContaining("--literal");
    }

    private static List<String> parse(String text) {
        return PoolItemParser.parse(text, List.of("gpus"), new LiteralNameOption());
    }
}

package io.claviger.server.http.route;

import io.claviger.internal.text.JsonErrorPosition;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/** The strict rules for the text and the numbers of a JSON body, which all APIs share. */
public final class StrictJsonSyntax {
    /** The format of a number. {@code BigDecimal} would also accept {@code +1} and the digits of other alphabets. */
    private static final Pattern NUMBER = Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]+)?");

    /**
     * The maximum length of a text that is parsed as a number, because the time to parse digits grows with the square
     * of their number.
     */
    private static final int MAX_NUMBER_LENGTH = 64;

    private StrictJsonSyntax() {}

    /** Returns the text of a body; empty if it is not UTF-8. */
    public static Optional<String> decode(byte[] utf8) {
        try {
            return Optional.of(StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(utf8))
                    .toString());
        } catch (CharacterCodingException notUtf8) {
            return Optional.empty();
        }
    }

    /** Returns a number; empty if the text is none, or is far too large. */
    public static Optional<BigDecimal> number(String literal) {
        try {
            return literal.length() <= MAX_NUMBER_LENGTH
                            && NUMBER.matcher(literal).matches()
                    ? Optional.of(new BigDecimal(literal))
                    : Optional.empty();
        } catch (NumberFormatException exponentTooLarge) {
            return Optional.empty();
        }
    }

    /** Returns the message for a client whose body gson has refused. */
    public static String describe(Exception broken) {

        return "the body is not valid JSON" + JsonErrorPosition.suffix(broken);
    }
}

package io.claviger.kv;

import io.claviger.engine.EngineLimits;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The value of a record: bytes, and a {@link #form()} that describes their content. Immutable. Two values are equal if
 * their bytes are equal, even if their forms differ.
 *
 * <p>Backends with typed data, such as tables with typed attributes, keep the form. Servers and {@code local:} keep
 * only the bytes, and return every value in the form {@link Form#BYTES}. {@link #asText()} and codecs can read such a
 * value too.
 */
public final class Value {
    /** The kind of content that the bytes have. */
    public enum Form {
        /** Arbitrary bytes. */
        BYTES,
        /** Text in UTF-8. */
        TEXT,
        /** A JSON document in UTF-8. */
        JSON
    }

    private final Form form;
    private final byte[] content;

    private Value(Form form, byte[] content) {
        this.form = form;
        this.content = content;
    }

    /** Returns a value with a copy of the bytes. */
    public static Value bytes(byte[] bytes) {
        return new Value(Form.BYTES, bytes.clone());
    }

    /**
     * Returns a value that contains a text.
     *
     * @throws IllegalArgumentException if the text is not well-formed Unicode
     */
    public static Value text(String text) {
        return new Value(Form.TEXT, utf8(text));
    }

    /**
     * Returns a value that contains a JSON document, exactly as given. The document is not checked here. A backend that
     * stores typed data refuses an invalid one.
     *
     * @throws IllegalArgumentException if the text is not well-formed Unicode
     */
    public static Value json(String document) {
        return new Value(Form.JSON, utf8(document));
    }

    /** Returns the kind of content that the bytes have. */
    public Form form() {
        return form;
    }

    /** Returns the number of bytes. */
    public int length() {
        return content.length;
    }

    /** Returns a copy of the bytes. */
    public byte[] asBytes() {
        return content.clone();
    }

    /**
     * Returns the bytes as UTF-8 text, in any form.
     *
     * @throws IllegalStateException if the bytes are not valid UTF-8
     */
    public String asText() {
        // The constructor is much faster than a decoder, but replaces invalid bytes.
        String lenient = new String(content, StandardCharsets.UTF_8);
        if (lenient.indexOf('\uFFFD') < 0) {
            return lenient;
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(content))
                    .toString();
        } catch (CharacterCodingException notUtf8) {
            throw new IllegalStateException(
                    "the " + content.length + " bytes of this value are no text in UTF-8", notUtf8);
        }
    }

    /**
     * Returns the object that a codec decodes from this value.
     *
     * @throws IllegalArgumentException if the codec cannot decode this value
     */
    public <T> T as(ValueCodec<T> codec) {
        return codec.decode(this);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Value value && Arrays.equals(content, value.content);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(content);
    }

    /** Leaves out the bytes, because they may be secret. */
    @Override
    public String toString() {
        return "Value[" + form + ", " + content.length + " bytes]";
    }

    private static byte[] utf8(String text) {
        if (!EngineLimits.isWellFormed(text, Integer.MAX_VALUE)) {
            throw new IllegalArgumentException(
                    "a text is well-formed Unicode, but this one has half of a surrogate pair");
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }
}

package io.claviger.internal.text;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Decodes the text files that users write. */
public final class TextFileDecoder {
    private TextFileDecoder() {}

    /**
     * Decodes UTF-8. A byte order mark stays in the text.
     *
     * @throws IllegalArgumentException if the bytes are not UTF-8
     */
    public static String decode(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException invalid) {
            throw new IllegalArgumentException("is not UTF-8. Save it with that encoding", invalid);
        }
    }
}

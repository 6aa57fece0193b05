package io.claviger.internal;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Decodes the text files that users write. */
public final class TextFileDecoder {
    private TextFileDecoder() {}

    /**
     * Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. The mark of UTF-8 stays in the
     * text.
     *
     * @throws IllegalArgumentException if the bytes are neither
     */
    public static String decode(byte[] bytes) {
        int mark = bytes.length < 2 ? 0 : (bytes[0] & 0xFF) << Byte.SIZE | (bytes[1] & 0xFF);
        try {
            return (mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException invalid) {
            throw new IllegalArgumentException("is not UTF-8", invalid);
        }
    }
}

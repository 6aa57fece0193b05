package io.claviger.server.text;

import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * The form of a name in session mode: UTF-8, in which {@code %} and two hexadecimal digits stand for a byte. The names
 * of tcpnetlock need no escape.
 */
final class NameText {
    private NameText() {}

    /** Reads a name. A raw control character is refused, because it is rarely meant. */
    static String read(byte[] written) throws Refusal {
        ByteBuffer name = ByteBuffer.allocate(written.length);
        int at = 0;
        while (at < written.length) {
            byte next = written[at++];
            if (next == '%') {
                if (at + 2 > written.length
                        || !HexFormat.isHexDigit(written[at])
                        || !HexFormat.isHexDigit(written[at + 1])) {
                    throw invalid();
                }
                next = (byte) (HexFormat.fromHexDigit(written[at]) << 4 | HexFormat.fromHexDigit(written[at + 1]));
                at += 2;
            } else if (next >= 0 && Character.isISOControl(next)) {
                throw invalid();
            }
            name.put(next);
        }
        if (written.length == 0) {
            throw invalid();
        }
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(name.flip()).toString();
        } catch (CharacterCodingException notUtf8) {
            throw invalid();
        }
    }

    /** Returns a name for an answer, with escapes for commas, percent signs, white space and control characters. */
    static String write(String name) {
        StringBuilder written = new StringBuilder(name.length());
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c == ',' || c == '%' || Whitespace.is(c) || Character.isISOControl(c)) {
                written.append(c == ' ' ? "%20" : URLEncoder.encode(String.valueOf(c), StandardCharsets.UTF_8));
            } else {
                written.append(c);
            }
        }
        return written.toString();
    }

    private static Refusal invalid() {
        return new Refusal("invalid lock name");
    }
}

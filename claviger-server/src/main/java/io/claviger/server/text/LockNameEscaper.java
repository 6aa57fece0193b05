package io.claviger.server.text;

import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Escapes and unescapes lock names in session mode. A name is UTF-8, in which {@code %} and two hexadecimal digits
 * stand for a byte. The names of tcpnetlock need no escape.
 */
final class LockNameEscaper {
    private LockNameEscaper() {}

    /** Reads a name. A raw control character is refused, because it is rarely intended. */
    static String unescape(byte[] escaped) throws InvalidLineException {
        ByteBuffer name = ByteBuffer.allocate(escaped.length);
        int at = 0;
        while (at < escaped.length) {
            byte next = escaped[at++];
            if (next == '%') {
                if (at + 2 > escaped.length
                        || !HexFormat.isHexDigit(escaped[at])
                        || !HexFormat.isHexDigit(escaped[at + 1])) {
                    throw invalid();
                }
                next = (byte) (HexFormat.fromHexDigit(escaped[at]) << 4 | HexFormat.fromHexDigit(escaped[at + 1]));
                at += 2;
            } else if (next >= 0 && Character.isISOControl(next)) {
                throw invalid();
            }
            name.put(next);
        }
        if (escaped.length == 0) {
            throw invalid();
        }
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(name.flip()).toString();
        } catch (CharacterCodingException notUtf8) {
            throw invalid();
        }
    }

    /** Returns a name for a response, with escapes for commas, percent signs, white space and control characters. */
    static String escape(String name) {
        StringBuilder escaped = new StringBuilder(name.length());
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c == ',' || c == '%' || PythonWhitespace.is(c) || Character.isISOControl(c)) {
                escaped.append(c == ' ' ? "%20" : URLEncoder.encode(String.valueOf(c), StandardCharsets.UTF_8));
            } else {
                escaped.append(c);
            }
        }
        return escaped.toString();
    }

    private static InvalidLineException invalid() {
        return new InvalidLineException("invalid lock name");
    }
}

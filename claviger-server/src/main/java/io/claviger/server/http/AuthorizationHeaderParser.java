package io.claviger.server.http;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** Reads the password with which a request authenticates. */
final class AuthorizationHeaderParser {
    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";

    private AuthorizationHeaderParser() {}

    /**
     * Returns the password from the value of a header {@code Authorization}; null if there is none. The scheme Basic
     * (RFC 7617) may have any user name.
     *
     * @param bearer whether the scheme Bearer (RFC 6750) is accepted too
     */
    static byte @Nullable [] password(String header, boolean bearer) {
        // ISO 8859-1 turns each byte into one character, so the bytes and their positions stay the same.
        if (bearer && hasScheme(header, BEARER)) {
            return header.substring(BEARER.length()).strip().getBytes(StandardCharsets.ISO_8859_1);
        }
        if (!hasScheme(header, BASIC)) {
            return null;
        }
        try {
            byte[] pair =
                    Base64.getDecoder().decode(header.substring(BASIC.length()).strip());
            int colon = new String(pair, StandardCharsets.ISO_8859_1).indexOf(':');
            return colon < 0 ? null : Arrays.copyOfRange(pair, colon + 1, pair.length);
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
    }

    private static boolean hasScheme(String header, String scheme) {
        return header.regionMatches(true, 0, scheme, 0, scheme.length());
    }
}

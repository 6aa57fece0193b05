package io.claviger.server.text;

import io.claviger.engine.EngineLimits;
import io.claviger.engine.OwnerKey;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A request line, parsed from the form {@code action *("," key [":" value])} without copying its parts. All lines of an
 * event loop use the same object, one after the other, so values that are needed later must be copied. Lines with
 * characters other than ASCII are first converted, which is slower.
 */
final class ParsedRequestLine {

    /** The result of the checks of the whole line, in the order of the checks. */
    enum LineSyntax {
        NOT_UTF8,
        MALFORMED,
        WELL_FORMED
    }

    private static final int ABSENT = -1;
    private static final long NANOS_PER_MILLI = 1_000_000L;

    private static final Pattern KEY_VALUE = Pattern.compile("(,\\s*key\\s*:)[^,]*", Pattern.CASE_INSENSITIVE);

    /**
     * A line with this beginning is not split into parameters, because a password may contain commas, colons, and
     * spaces at its ends.
     */
    private static final byte[] PASSWORD_LINE = ResponseLineWriter.ascii(".auth,password:");

    private final byte[] line = new byte[TextLimits.MAX_LINE];
    private final int[] from = new int[TextRequestParam.COUNT];
    private final int[] to = new int[TextRequestParam.COUNT];
    private LineSyntax syntax = LineSyntax.MALFORMED;
    private TextRequestAction action = TextRequestAction.OTHER;
    private int length;

    /** Reads a line of at most {@link TextLimits#MAX_LINE} bytes, without its line end. */
    void read(ByteBuf in, int index, int bytes) {
        in.getBytes(index, line, 0, bytes);
        length = bytes;
        Arrays.fill(from, ABSENT);
        action = TextRequestAction.OTHER;
        if (isPasswordLine()) {
            syntax = LineSyntax.WELL_FORMED;
            action = TextRequestAction.AUTH;
            return;
        }
        if (!isAscii() && !normalise()) {
            syntax = LineSyntax.NOT_UTF8;
            return;
        }
        parse();
    }

    LineSyntax syntax() {
        return syntax;
    }

    TextRequestAction action() {
        return action;
    }

    boolean has(TextRequestParam param) {
        return from[param.index()] != ABSENT;
    }

    /** Returns the bytes of a value; empty if the parameter is absent. */
    byte[] bytes(TextRequestParam param) {
        return has(param) ? Arrays.copyOfRange(line, from[param.index()], to[param.index()]) : new byte[0];
    }

    /** Returns a value as text; empty if the parameter is absent. */
    String text(TextRequestParam param) {
        return new String(bytes(param), StandardCharsets.UTF_8);
    }

    /**
     * Returns the password of a line with {@link TextRequestAction#AUTH}. It is the rest of the line; the line may end in CR LF.
     */
    byte[] password() {
        int end = length > PASSWORD_LINE.length && line[length - 1] == '\r' ? length - 1 : length;
        return Arrays.copyOfRange(line, PASSWORD_LINE.length, end);
    }

    private boolean isPasswordLine() {
        // The check of the first byte is enough for nearly all other lines.
        return length >= PASSWORD_LINE.length
                && line[0] == '.'
                && Arrays.equals(line, 0, PASSWORD_LINE.length, PASSWORD_LINE, 0, PASSWORD_LINE.length);
    }

    /**
     * Returns the whole line for logs, without a password or key. Passwords are also removed from lines with a
     * misspelled action.
     */
    String lineText() {
        String text = new String(line, 0, length, StandardCharsets.UTF_8);
        if (text.strip().toLowerCase(Locale.ROOT).startsWith(".auth")) {
            return ".auth...";
        }
        return KEY_VALUE.matcher(text).replaceAll("$1...");
    }

    /** Returns the lock name. */
    String name() throws InvalidLineException {
        int start = from[TextRequestParam.NAME.index()];
        int end = to[TextRequestParam.NAME.index()];
        if (start == ABSENT || start == end) {
            throw new InvalidLineException("invalid lock name");
        }
        for (int i = start; i < end; i++) {
            if (!isNameByte(line[i])) {
                throw new InvalidLineException("invalid lock name");
            }
        }
        return new String(line, start, end - start, StandardCharsets.ISO_8859_1);
    }

    /** Returns the owner key; null if it is absent or not valid. */
    @Nullable
    OwnerKey key() {
        return has(TextRequestParam.KEY)
                ? AsciiOwnerKeyCodec.parse(line, from[TextRequestParam.KEY.index()], to[TextRequestParam.KEY.index()])
                : null;
    }

    /**
     * Returns a time in nanoseconds. The value is in seconds, with up to three decimals.
     *
     * @param absent the result if the parameter is absent
     */
    long nanos(TextRequestParam param, long absent) throws InvalidLineException {
        if (!has(param)) {
            return absent;
        }
        int end = to[param.index()];
        int point = from[param.index()];
        while (point < end && line[point] != '.') {
            point++;
        }
        long millis = digits(param, from[param.index()], point) * 1000;
        if (point < end) {
            int decimals = end - point - 1;
            if (decimals > 3) {
                throw invalid(param);
            }
            long fraction = digits(param, point + 1, end);
            millis += decimals == 1 ? fraction * 100 : decimals == 2 ? fraction * 10 : fraction;
        }
        if (millis > EngineLimits.MAX_LEASE_NANOS / NANOS_PER_MILLI) {
            throw invalid(param);
        }
        return millis * NANOS_PER_MILLI;
    }

    /** Returns an integer of at least 1; 1 if absent. */
    int count(TextRequestParam param) throws InvalidLineException {
        if (!has(param)) {
            return 1;
        }
        long value = digits(param, from[param.index()], to[param.index()]);
        if (value < 1 || value > Integer.MAX_VALUE) {
            throw invalid(param);
        }
        return (int) value;
    }

    /**
     * Returns whether the parameter has the value {@code yes}; false if it is absent.
     *
     * @throws InvalidLineException if the value is neither {@code yes} nor {@code no}
     */
    boolean flag(TextRequestParam param, String yes, String no) throws InvalidLineException {
        if (!has(param)) {
            return false;
        }
        String value = text(param);
        if (!value.equals(yes) && !value.equals(no)) {
            throw invalid(param);
        }
        return value.equals(yes);
    }

    static InvalidLineException invalid(TextRequestParam param) {
        return new InvalidLineException("invalid " + param.word());
    }

    /** Parses digits. Accepts at most 13, which is more than any limit has. */
    private long digits(TextRequestParam param, int start, int end) throws InvalidLineException {
        long value = 0;
        for (int i = start; i < end; i++) {
            int digit = line[i] - '0';
            if (digit < 0 || digit > 9 || value >= 1_000_000_000_000L) {
                throw invalid(param);
            }
            value = value * 10 + digit;
        }
        if (start == end) {
            throw invalid(param);
        }
        return value;
    }

    private static boolean isNameByte(byte c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
    }

    private boolean isAscii() {
        int seen = 0;
        for (int i = 0; i < length; i++) {
            seen |= line[i];
        }
        return seen >= 0;
    }

    /**
     * Removes Unicode white space at the ends of the parts, so that the parser has to remove only ASCII white space.
     * Returns false if the line is not UTF-8.
     */
    private boolean normalise() {
        String text;
        try {
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(line, 0, length))
                    .toString();
        } catch (CharacterCodingException notUtf8) {
            return false;
        }
        StringBuilder normal = new StringBuilder(text.length());
        boolean first = true;
        for (String part : text.split(",", -1)) {
            int colon = first ? -1 : part.indexOf(':');
            normal.append(first ? "" : ",");
            if (colon < 0) {
                normal.append(PythonWhitespace.strip(part));
            } else {
                normal.append(PythonWhitespace.strip(part.substring(0, colon))).append(':');
                normal.append(PythonWhitespace.strip(part.substring(colon + 1)));
            }
            first = false;
        }
        byte[] bytes = normal.toString().getBytes(StandardCharsets.UTF_8);
        System.arraycopy(bytes, 0, line, 0, bytes.length);
        length = bytes.length;
        return true;
    }

    private void parse() {
        int end = partEnd(0);
        int start = skip(0, end);
        int stop = trim(start, end);
        action = TextRequestAction.of(line, start, stop);
        syntax = start == stop ? LineSyntax.MALFORMED : LineSyntax.WELL_FORMED;
        while (end < length) {
            int begin = end + 1;
            end = partEnd(begin);
            parseParam(begin, end);
        }
    }

    private void parseParam(int begin, int end) {
        int colon = begin;
        while (colon < end && line[colon] != ':') {
            colon++;
        }
        int start = skip(begin, colon);
        int stop = trim(start, colon);
        if (start == stop) {
            syntax = LineSyntax.MALFORMED;
            return;
        }
        TextRequestParam param = TextRequestParam.of(line, start, stop);
        if (param != null) {
            int value = skip(Math.min(colon + 1, end), end);
            // If a parameter appears several times, the last value counts.
            from[param.index()] = value;
            to[param.index()] = trim(value, end);
        }
    }

    private int partEnd(int start) {
        int end = start;
        while (end < length && line[end] != ',') {
            end++;
        }
        return end;
    }

    private int skip(int start, int end) {
        int i = start;
        while (i < end && PythonWhitespace.is(line[i])) {
            i++;
        }
        return i;
    }

    private int trim(int start, int end) {
        int i = end;
        while (i > start && PythonWhitespace.is(line[i - 1])) {
            i--;
        }
        return i;
    }
}

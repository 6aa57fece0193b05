package io.claviger.cli.output;

import io.claviger.cli.process.RunnerCommandEscaper;
import io.claviger.internal.text.SecretMasker;
import java.util.ArrayList;
import java.util.List;

/**
 * Prepares text from clients for a terminal. Escapes characters that would control the terminal, and knows the width of
 * a text in columns.
 */
public final class TerminalText {
    private static final String CUT = "…";

    /** The block characters, the ellipsis and the arrows that commands print, and their replacements in ASCII. */
    private static final String DRAWN = "▁▂▃▄▅▆▇█░…↑↓";

    private static final String DRAWN_ASCII = "_.-:=+*#.~^v";

    /** The first and last code points of characters that take two columns: East Asian characters and emoji. */
    private static final int[][] WIDE = {
        {0x1100, 0x115F},
        {0x231A, 0x231B},
        {0x23E9, 0x23EC},
        {0x2614, 0x2615},
        {0x26A1, 0x26A1},
        {0x2705, 0x2705},
        {0x274C, 0x274C},
        {0x2B50, 0x2B50},
        {0x2E80, 0x303E},
        {0x3041, 0x33FF},
        {0x3400, 0x4DBF},
        {0x4E00, 0x9FFF},
        {0xA000, 0xA4CF},
        {0xAC00, 0xD7A3},
        {0xF900, 0xFAFF},
        {0xFE30, 0xFE6F},
        {0xFF00, 0xFF60},
        {0xFFE0, 0xFFE6},
        {0x1F300, 0x1F64F},
        {0x1F680, 0x1F6FF},
        {0x1F7E0, 0x1F7EB},
        {0x1F900, 0x1F9FF},
        {0x1FA70, 0x1FAFF},
        {0x20000, 0x3FFFD},
    };

    private TerminalText() {}

    /**
     * Escapes all characters that would control the terminal or the runner of a pipeline, or change the direction of the
     * text around them. Hides keys and handles.
     */
    public static String of(String text) {
        return RunnerCommandEscaper.escape(escapeControls(SecretMasker.hideKeys(text)));
    }

    /** Escapes only what would control the terminal. This is for the lines that scripts parse. */
    public static String escapeControls(String text) {
        if (isPlain(text) || text.codePoints().noneMatch(TerminalText::controlsTerminal)) {
            return text;
        }
        StringBuilder line = new StringBuilder();
        text.codePoints().forEach(c -> {
            if (controlsTerminal(c)) {
                line.append(String.format(c < 0x100 ? "\\x%02x" : "\\u%04x", c));
            } else {
                line.appendCodePoint(c);
            }
        });
        return line.toString();
    }

    /** Returns the number of columns that the text takes on a terminal. */
    public static int width(String text) {
        return isPlain(text)
                ? text.length()
                : text.codePoints().map(TerminalText::width).sum();
    }

    /** Returns whether a text is printable ASCII. A listing may have millions of such texts. */
    private static boolean isPlain(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c > '~') {
                return false;
            }
        }
        return true;
    }

    /** Returns the text if it fits. Otherwise returns its beginning with an ellipsis. */
    public static String cut(String text, int columns) {
        if (width(text) <= columns) {
            return text;
        }
        StringBuilder line = new StringBuilder();
        int left = columns - width(CUT);
        for (int at = 0; at < text.length(); ) {
            int c = text.codePointAt(at);
            left -= width(c);
            if (left < 0) {
                break;
            }
            line.appendCodePoint(c);
            at += Character.charCount(c);
        }
        return columns < width(CUT) ? "" : line + CUT;
    }

    /** Returns the text if it fits. Otherwise returns an ellipsis and the end of the text. */
    public static String cutStart(String text, int columns) {
        int excess = width(text) - columns;
        if (excess <= 0) {
            return text;
        }
        int at = 0;
        for (excess += width(CUT); excess > 0 && at < text.length(); at = text.offsetByCodePoints(at, 1)) {
            excess -= width(text.codePointAt(at));
        }
        return CUT + text.substring(at);
    }

    /** Divides a text into lines of at most this many columns, if its words allow it. */
    public static List<String> wrap(String text, int width) {
        List<String> lines = new ArrayList<>(List.of(""));
        for (String word : text.split(" ", -1)) {
            String last = lines.get(lines.size() - 1);
            if (last.isEmpty()) {
                lines.set(lines.size() - 1, word);
            } else if (width(last) + 1 + width(word) <= width) {
                lines.set(lines.size() - 1, last + " " + word);
            } else {
                lines.add(word);
            }
        }
        return lines;
    }

    /** Adds blanks after the text, up to this many columns. */
    public static String padRight(String text, int columns) {
        return text + " ".repeat(Math.max(0, columns - width(text)));
    }

    /** Adds blanks before the text, up to this many columns. */
    public static String padLeft(String text, int columns) {
        return " ".repeat(Math.max(0, columns - width(text))) + text;
    }

    /** Replaces all characters that are not ASCII. The text keeps its width. */
    public static String ascii(String text) {
        StringBuilder line = new StringBuilder();
        text.codePoints().forEach(c -> {
            int drawn = DRAWN.indexOf(c);
            line.append(
                    c < 0x80
                            ? Character.toString(c)
                            : drawn >= 0 ? DRAWN_ASCII.substring(drawn, drawn + 1) : "?".repeat(width(c)));
        });
        return line.toString();
    }

    private static boolean controlsTerminal(int c) {
        int type = Character.getType(c);
        boolean joinsPictures = c == 0x200D;
        return type == Character.CONTROL
                || type == Character.LINE_SEPARATOR
                || type == Character.PARAGRAPH_SEPARATOR
                || type == Character.SURROGATE
                || (type == Character.FORMAT && !joinsPictures);
    }

    private static int width(int c) {
        int type = Character.getType(c);
        if (type == Character.NON_SPACING_MARK || type == Character.ENCLOSING_MARK || type == Character.FORMAT) {
            return 0;
        }
        for (int[] range : WIDE) {
            if (c >= range[0] && c <= range[1]) {
                return 2;
            }
        }
        return 1;
    }
}

package io.claviger.cli.output;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.stream.JsonWriter;
import java.io.FilterWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Prints JSON documents in one line. Escapes all that would control a terminal, or the runner of a pipeline. */
public final class JsonPrinter {
    private static final Gson GSON =
            new GsonBuilder().serializeNulls().disableHtmlEscaping().create();
    private static final int DECIMALS = 3;

    private JsonPrinter() {}

    public static void print(PrintWriter out, JsonElement document) {
        out.println(text(document));
    }

    public static String text(JsonElement document) {
        StringWriter text = new StringWriter();
        GSON.toJson(document, new EscapingWriter(text));
        return text.toString();
    }

    /**
     * Prints an object with one list. Prints each element at once, so that a long listing needs little memory.
     *
     * @param elements passes the elements to its argument
     */
    public static void printList(PrintWriter out, String name, Consumer<Consumer<JsonObject>> elements) {
        try {
            JsonWriter document = GSON.newJsonWriter(new EscapingWriter(out));
            document.beginObject().name(name).beginArray();
            elements.accept(element -> GSON.toJson(element, document));
            document.endArray().endObject();
            out.println();
        } catch (IOException e) {
            // A PrintWriter throws no exceptions.
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a length of time in seconds, with at most three decimals. */
    public static @Nullable Number seconds(@Nullable Duration time) {
        return time == null ? null : plain(BigDecimal.valueOf(time.toMillis(), DECIMALS));
    }

    /** Returns a number with at most three decimals; null if it is infinite or undefined. */
    public static @Nullable Number decimal(double number) {
        return Double.isFinite(number)
                ? plain(BigDecimal.valueOf(number).setScale(DECIMALS, RoundingMode.HALF_UP))
                : null;
    }

    /** Returns the number without an exponent and without zeros at its end. */
    private static BigDecimal plain(BigDecimal number) {
        return new BigDecimal(number.stripTrailingZeros().toPlainString());
    }

    /**
     * Escapes the characters that gson does not: the control characters from U+007F to U+009F, format characters,
     * single surrogates, and the second character of {@code ##}, with which the commands of runners begin. gson writes a
     * text in parts, but cuts it only at its own escapes.
     */
    private static final class EscapingWriter extends FilterWriter {
        EscapingWriter(Writer out) {
            super(out);
        }

        @Override
        public void write(String text, int from, int length) throws IOException {
            int written = from;
            for (int i = from; i < from + length; ) {
                int c = text.codePointAt(i);
                int next = i + Character.charCount(c);
                if (isUnprintable(c) || (c == '#' && i > from && text.charAt(i - 1) == '#')) {
                    out.write(text, written, i - written);
                    for (char unit : Character.toChars(c)) {
                        out.write(String.format("\\u%04x", (int) unit));
                    }
                    written = next;
                }
                i = next;
            }
            out.write(text, written, from + length - written);
        }

        private static boolean isUnprintable(int c) {
            int type = Character.getType(c);
            return type == Character.CONTROL || type == Character.FORMAT || type == Character.SURROGATE;
        }
    }
}

package io.claviger.server.history;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import io.claviger.wire.HistoryEvent;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes history events as JSON objects, one in each line. */
final class HistoryJsonCodec {
    private static final Gson JSON = new Gson();

    private HistoryJsonCodec() {}

    static String write(HistoryEvent event) {
        return JSON.toJson(event) + "\n";
    }

    /**
     * Passes the event of each line to a consumer. Skips the lines that it cannot read.
     *
     * @return a description of the skipped lines, such as "line 3, and 2 more"; empty if there are none
     */
    static Optional<String> read(Stream<String> lines, Consumer<HistoryEvent> events) {
        long number = 0;
        long first = 0;
        long skipped = 0;
        for (Iterator<String> each = lines.iterator(); each.hasNext(); ) {
            String line = each.next();
            number++;
            HistoryEvent event = read(line);
            if (event != null) {
                events.accept(event);
            } else if (!line.isBlank() && skipped++ == 0) {
                first = number;
            }
        }
        return skipped == 0
                ? Optional.empty()
                : Optional.of("line " + first + (skipped == 1 ? "" : ", and " + (skipped - 1) + " more"));
    }

    private static @Nullable HistoryEvent read(String line) {
        try {
            HistoryEvent event = JSON.fromJson(line, HistoryEvent.class);
            boolean complete = event != null
                    && event.kind() != null
                    && event.lock() != null
                    && event.client() != null
                    && event.detail() != null;
            return complete ? event : null;
        } catch (JsonParseException damaged) {
            return null;
        }
    }
}

package io.claviger.server.http.admin;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonIOException;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.http.route.UnreadResponseTracker;
import io.claviger.server.limits.Backlog;
import io.javalin.http.Context;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the responses of the admin API as JSON. A page of long names can take many megabytes. So a long response is
 * never in memory as a whole, and its names count in the {@link Backlog} until the client has read them. Thread-safe.
 */
final class JsonResponseWriter {
    private static final Logger log = LoggerFactory.getLogger(JsonResponseWriter.class);

    private final Backlog backlog;
    private final Gson json = new GsonBuilder()
            .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
            .disableHtmlEscaping()
            .create();

    JsonResponseWriter(Backlog backlog) {
        this.backlog = backlog;
    }

    /** Sends a value. <b>Blocks</b> while the client does not read a long response. */
    void send(Context context, int status, Object value) {
        context.header("Cache-Control", "no-store");
        CountingWriter length = new CountingWriter(backlog.limitBytes() / Character.BYTES);
        try {
            json.toJson(value, length);
        } catch (JsonIOException tooLong) {
            ApiResponse.error(
                            503,
                            "the answer is too long for the memory of the server. narrow the search, or raise the heap")
                    .send(context);
            return;
        }
        if (length.characters <= HttpLimits.SHORT_RESPONSE_BYTES) {
            new ApiResponse(status, ApiResponse.JSON, json.toJson(value)).send(context);
        } else {
            stream(context.status(status).contentType(ApiResponse.JSON), value, Character.BYTES * length.characters);
        }
    }

    private void stream(Context context, Object value, long bytes) {
        new UnreadResponseTracker(backlog).count(context, bytes);
        try {
            Writer out = new BufferedWriter(new OutputStreamWriter(context.outputStream(), StandardCharsets.UTF_8));
            json.toJson(value, out);
            out.flush();
        } catch (IOException | JsonIOException disconnected) {
            log.debug("{} did not read its answer", context.ip(), disconnected);
        }
    }

    /** Counts characters, and fails above a limit. */
    private static final class CountingWriter extends Writer {
        private final long max;
        long characters;

        CountingWriter(long max) {
            this.max = max;
        }

        @Override
        public void write(char[] text, int from, int length) throws IOException {
            add(length);
        }

        @Override
        public void write(String text, int from, int length) throws IOException {
            add(length);
        }

        private void add(int length) throws IOException {
            characters += length;
            if (characters > max) {
                throw new IOException("more than " + max + " characters");
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}

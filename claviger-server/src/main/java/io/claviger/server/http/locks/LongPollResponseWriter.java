package io.claviger.server.http.locks;

import io.claviger.engine.ChangeBatch;
import io.claviger.engine.WatchedChange;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.HttpCallContext;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.limits.Backlog;
import io.claviger.wire.Response;
import io.javalin.http.Context;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.eclipse.jetty.io.EndPoint;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the responses of polls. As JSON, a snapshot has several times its size, so it is written in pages. The calls
 * that get the same snapshot share these pages, and count once in the {@link Backlog}. Thread-safe.
 */
final class LongPollResponseWriter {
    private static final Logger log = LoggerFactory.getLogger(LongPollResponseWriter.class);
    private static final int PAGE_BYTES = 16 * 1024;

    private final Backlog backlog;

    /** Guarded by this. */
    private final IdentityHashMap<List<WatchedChange>, SharedBody> inFlight = new IdentityHashMap<>();

    LongPollResponseWriter(Backlog backlog) {
        this.backlog = backlog;
    }

    /**
     * Writes a response. <b>Blocks</b> while the client does not read.
     *
     * @param withText whether a value is also written as text
     */
    void write(Response.Changes found, boolean withText, Context context) {
        EndPoint client = HttpCallContext.jetty(context)
                .getConnectionMetaData()
                .getConnection()
                .getEndPoint();
        SharedBody body = join(found.batch(), client);
        try {
            body.usage.set(body.bytes > HttpLimits.SHORT_RESPONSE_BYTES ? body.bytes : 0);
            context.contentType(ApiResponse.JSON);
            // Javalin's stream compresses. For many readers at once, that would leave no threads for renewals.
            OutputStream out = body.readers.size() == 1
                    ? context.outputStream()
                    : context.res().getOutputStream();
            // The length of the first write decides whether the response is compressed.
            ByteArrayOutputStream start = new ByteArrayOutputStream();
            start.writeBytes(head(found).getBytes(StandardCharsets.UTF_8));
            start.writeBytes(body.page(0, withText));
            start.writeTo(out);
            for (int page = 1; page < body.pages.size(); page++) {
                out.write(body.page(page, withText));
            }
            out.write("]}\n".getBytes(StandardCharsets.UTF_8));
            out.flush();
        } catch (IOException disconnected) {
            log.debug("A client did not read its changes", disconnected);
        } finally {
            leave(body, client);
        }
    }

    private static String head(Response.Changes found) {
        ChangeBatch batch = found.batch();
        return "{\"position\":\"" + batch.position() + (found.view() == 0 ? "" : "-" + Long.toHexString(found.view()))
                + "\"," + (found.partial() ? "\"partial\":true," : "") + (found.more() ? "\"more\":true," : "")
                + (batch.isSnapshot() ? "\"snapshot\":[" : "\"changes\":[");
    }

    private synchronized SharedBody join(ChangeBatch batch, EndPoint client) {
        SharedBody body = inFlight.computeIfAbsent(batch.changes(), changes -> new SharedBody(batch, client));
        body.readers.add(client);
        return body;
    }

    private synchronized void leave(SharedBody body, EndPoint client) {
        body.readers.remove(client);
        if (body.readers.isEmpty()) {
            inFlight.remove(body.batch.changes());
            body.usage.set(0);
        }
    }

    /** The list in a response, and the clients that are reading it. */
    private final class SharedBody {
        final ChangeBatch batch;
        final long bytes;
        final Set<EndPoint> readers = ConcurrentHashMap.newKeySet();
        final Backlog.ConnectionUsage usage;

        /** Has at least one page, and only an empty response has an empty one. */
        final List<List<WatchedChange>> pages = new ArrayList<>();

        /** Guarded by this. The references are weak, so only the pages that are being written need memory. */
        private final Map<PageKey, WeakReference<byte[]>> written = new HashMap<>();

        SharedBody(ChangeBatch batch, EndPoint first) {
            this.batch = batch;
            this.bytes = batch.bytes();
            this.usage = backlog.of(first.getRemoteSocketAddress(), () -> readers.forEach(EndPoint::close));
            List<WatchedChange> changes = batch.changes();
            int start = 0;
            long length = 0;
            for (int i = 0; i < changes.size(); i++) {
                if (length >= PAGE_BYTES) {
                    pages.add(changes.subList(start, i));
                    start = i;
                    length = 0;
                }
                length += ChangeBatch.bytesOf(changes.get(i));
            }
            pages.add(changes.subList(start, changes.size()));
        }

        synchronized byte[] page(int number, boolean withText) {
            PageKey key = new PageKey(number, withText);
            return Optional.ofNullable(written.get(key)).map(WeakReference::get).orElseGet(() -> {
                byte[] json = pages.get(number).stream()
                        .map(change -> ChangeJsonFormatter.of(change, !batch.isSnapshot(), withText)
                                .toString())
                        .collect(Collectors.joining(",", number == 0 ? "" : ",", ""))
                        .getBytes(StandardCharsets.UTF_8);
                written.put(key, new WeakReference<>(json));
                return json;
            });
        }
    }

    private record PageKey(int page, boolean withText) {}
}

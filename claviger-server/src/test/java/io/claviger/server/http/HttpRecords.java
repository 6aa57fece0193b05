package io.claviger.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.RecordView;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import io.claviger.kv.ReadConsistency;
import io.claviger.kv.Value;
import io.claviger.spi.DeleteRequest;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.PutRequest;
import io.claviger.spi.WriteGuard;
import java.math.BigDecimal;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** The records of a {@link HttpBackend}. Listings come from the engine, since the API has none. */
record HttpRecords(HttpBackend backend, TestServer server) implements KeyValueBackend {

    @Override
    public CompletableFuture<Optional<Entry>> put(PutRequest put) {
        return backend.whileOpen(() -> {
            Optional<Duration> life = put.options().timeToLive();
            String ttl = life.map(length ->
                            "&ttl=" + BigDecimal.valueOf(length.toNanos(), 9).toPlainString())
                    .orElse("");
            HttpRequest.Builder request = request(put.key(), ttl)
                    .PUT(HttpRequest.BodyPublishers.ofByteArray(put.value().asBytes()));
            return write(request, put.key(), put.expectedVersion(), put.guard())
                    .map(reply -> new Entry(put.key(), put.value(), version(reply), life));
        });
    }

    @Override
    public CompletableFuture<Boolean> delete(DeleteRequest delete) {
        return backend.whileOpen(() -> write(
                        request(delete.key(), "").DELETE(), delete.key(), delete.expectedVersion(), delete.guard())
                .isPresent());
    }

    @Override
    public CompletableFuture<Optional<Entry>> get(String key, ReadConsistency consistency) {
        return backend.whileOpen(() -> {
            HttpResponse<byte[]> reply = send(request(key, ""));
            assertThat(reply.statusCode()).isIn(200, 404);
            Optional<Duration> left =
                    reply.headers().firstValue("Claviger-TTL").map(seconds -> Duration.parse("PT" + seconds + "S"));
            return reply.statusCode() == 404
                    ? Optional.empty()
                    : Optional.of(new Entry(key, Value.bytes(reply.body()), version(reply), left));
        });
    }

    @Override
    public CompletableFuture<Page> list(String prefix, ListOptions options) {
        return backend.whileOpen(() -> {
            List<String> keys = server
                    .query(machine -> machine.records(prefix, options.after(), options.limit() + 1, Long.MAX_VALUE))
                    .stream()
                    .map(RecordView::key)
                    .toList();
            return new Page(
                    keys.stream()
                            .limit(options.limit())
                            .flatMap(key -> get(key, options.consistency()).join().stream())
                            .toList(),
                    keys.size() > options.limit() ? Optional.of(keys.get(options.limit() - 1)) : Optional.empty());
        });
    }

    /** Returns the answer; empty if nothing was changed. */
    private static Optional<HttpResponse<byte[]>> write(
            HttpRequest.Builder request, String key, OptionalLong expected, Optional<WriteGuard> guard) {
        if (expected.equals(OptionalLong.of(KeyValueStore.ABSENT))) {
            request.header("If-None-Match", "*");
        } else {
            expected.ifPresent(version -> request.header("If-Match", "\"" + version + "\""));
        }
        guard.ifPresent(held -> request.header(
                "Claviger-Fence",
                URLEncoder.encode(held.name(), UTF_8) + "=" + held.token().value()));
        HttpResponse<byte[]> reply =
                send(request.header("Idempotency-Key", UUID.randomUUID().toString()));
        String body = new String(reply.body(), UTF_8);
        if (body.contains("\"code\":\"not_holding\"")) {
            throw guard.orElseThrow().refused(key);
        }
        assertThat(reply.statusCode()).as(body).isIn(204, 404, 412);
        return Optional.of(reply).filter(same -> reply.statusCode() == 204);
    }

    private HttpRequest.Builder request(String key, String more) {
        return HttpRequest.newBuilder(
                server.httpUri().resolve("/api/v1/record?key=" + URLEncoder.encode(key, UTF_8) + more));
    }

    private static HttpResponse<byte[]> send(HttpRequest.Builder request) {
        return ApiClient.HTTP
                .sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray())
                .join();
    }

    private static long version(HttpResponse<byte[]> reply) {
        return Long.parseLong(reply.headers().firstValue("ETag").orElseThrow().replace("\"", ""));
    }
}

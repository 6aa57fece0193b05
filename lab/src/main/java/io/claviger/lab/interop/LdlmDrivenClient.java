package io.claviger.lab.interop;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.claviger.backend.UserCallbacks;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmClientBuilder;
import io.claviger.ldlm.LdlmException;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmLockContext;
import io.claviger.ldlm.LdlmOptions;
import io.claviger.ldlm.LdlmRefusedException;
import io.claviger.ldlm.LdlmTls;
import io.claviger.ldlm.LdlmUnavailableException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/** A client that {@link LdlmDriver} controls, with its locks. Thread-safe. */
final class LdlmDrivenClient {
    private final LdlmClient client;

    /** The locks, by the number of the request that created them. */
    private final Map<Long, LdlmLock> locks = new ConcurrentHashMap<>();

    private final Map<Long, CountDownLatch> leaving = new ConcurrentHashMap<>();

    private LdlmDrivenClient(LdlmClient client) {
        this.client = client;
    }

    static LdlmDrivenClient open(JsonObject request) {
        LdlmClientBuilder builder = LdlmClient.builder(request.get("address").getAsString())
                .retries(request.get("retries").getAsInt())
                .autoRenewLocks(
                        request.has("auto_renew") && request.get("auto_renew").getAsBoolean());
        seconds(request, "retry_delay_seconds").ifPresent(builder::retryDelay);
        seconds(request, "lock_timeout_seconds").ifPresent(builder::lockTimeout);
        if (request.has("password")) {
            builder.password(request.get("password").getAsString());
        }
        if (request.has("tls")) {
            builder.tls(tls(request.getAsJsonObject("tls")));
        }
        return new LdlmDrivenClient(builder.connect());
    }

    /**
     * Runs a request and returns the response. A request that enters a context has two responses: one after it has
     * entered, and one at the end of the context.
     */
    JsonObject run(String operation, JsonObject request, Consumer<JsonObject> entered) throws InterruptedException {
        switch (operation) {
            case "lock", "try_lock" -> {
                return kept(request, lock(operation, request));
            }
            case "renew" -> {
                return describe(client.renew(name(request), request.get("key").getAsString(), renewal(request)));
            }
            case "renew_object" -> {
                LdlmLock lock = of(request);
                lock.renew(renewal(request));
                return describe(lock);
            }
            case "context" -> {
                return context(request, entered);
            }
            case "unlock" -> client.unlock(name(request), request.get("key").getAsString());
            case "unlock_object" -> of(request).unlock();
            case "leave" -> left(request.get("of").getAsLong()).countDown();
            case "close" -> client.close();
            default -> throw new IllegalArgumentException("cannot " + operation);
        }
        JsonObject done = new JsonObject();
        done.addProperty("unlocked", operation.startsWith("unlock"));
        return done;
    }

    private LdlmLock lock(String operation, JsonObject request) throws InterruptedException {
        boolean tries = operation.equals("try_lock");
        if (request.has("async")) {
            try {
                return (tries
                                ? client.tryLockAsync(name(request), options(request))
                                : client.lockAsync(name(request), options(request)))
                        .get();
            } catch (ExecutionException failed) {
                throw new CompletionException(failed.getCause());
            }
        }
        return tries ? client.tryLock(name(request), options(request)) : client.lock(name(request), options(request));
    }

    private JsonObject kept(JsonObject request, LdlmLock lock) {
        locks.put(request.get("id").getAsLong(), lock);
        return describe(lock);
    }

    private JsonObject context(JsonObject request, Consumer<JsonObject> entered) throws InterruptedException {
        CountDownLatch left = left(request.get("id").getAsLong());
        try (LdlmLockContext lock = request.has("try") && request.get("try").getAsBoolean()
                ? client.tryLockContext(name(request), options(request))
                : client.lockContext(name(request), options(request))) {
            entered.accept(kept(request, lock));
            left.await();
            if (request.has("body_fails") && request.get("body_fails").getAsBoolean()) {
                throw new BodyFailed();
            }
        }
        JsonObject end = new JsonObject();
        end.addProperty("left", true);
        return end;
    }

    /** Returns the latch that ends the body of a context. */
    private CountDownLatch left(long context) {
        return leaving.computeIfAbsent(context, entered -> new CountDownLatch(1));
    }

    private LdlmLock of(JsonObject request) {
        LdlmLock lock = locks.get(request.get("of").getAsLong());
        if (lock == null) {
            throw new IllegalArgumentException("no lock of that request");
        }
        return lock;
    }

    private static JsonObject describe(LdlmLock lock) {
        JsonObject response = new JsonObject();
        response.addProperty("locked", lock.isLocked());
        response.addProperty("true", lock.isLocked());
        response.addProperty("name", lock.name());
        response.addProperty("key", lock.key());
        lock.fencingToken().ifPresent(token -> response.addProperty("token", token));
        return response;
    }

    /** Returns the description of a failure for the test suite, with LDLM's error code or gRPC's status if it has one. */
    static JsonObject describe(Exception thrown) {
        Throwable failed = UserCallbacks.cause(thrown);
        JsonObject response = new JsonObject();
        response.addProperty("raised", failed.getClass().getSimpleName());
        response.addProperty("message", String.valueOf(failed.getMessage()));
        if (failed instanceof LdlmUnavailableException) {
            response.addProperty("status", "UNAVAILABLE");
        } else if (failed instanceof LdlmRefusedException) {
            response.addProperty("status", "UNAUTHENTICATED");
        } else if (failed instanceof LdlmException coded && coded.code() != LdlmException.NO_CODE) {
            response.addProperty("code", coded.code());
        }
        return response;
    }

    private static String name(JsonObject request) {
        return request.get("name").getAsString();
    }

    private static LdlmOptions options(JsonObject request) {
        LdlmOptions options = LdlmOptions.DEFAULT;
        Optional<Duration> wait = seconds(request, "wait_timeout_seconds");
        if (wait.isPresent()) {
            options = options.withWaitTimeout(wait.get());
        }
        Optional<Duration> timeout = seconds(request, "lock_timeout_seconds");
        if (timeout.isPresent()) {
            options = options.withLockTimeout(timeout.get());
        }
        return request.has("size") ? options.withSize(request.get("size").getAsInt()) : options;
    }

    private static Duration renewal(JsonObject request) {
        return Duration.ofSeconds(request.get("lock_timeout_seconds").getAsLong());
    }

    private static Optional<Duration> seconds(JsonObject request, String field) {
        return Optional.ofNullable(request.get(field))
                .map(JsonElement::getAsLong)
                .map(Duration::ofSeconds);
    }

    private static LdlmTls tls(JsonObject files) {
        return new LdlmTls(path(files, "cert_file"), path(files, "key_file"), path(files, "ca_file"));
    }

    private static Optional<Path> path(JsonObject files, String field) {
        return Optional.ofNullable(files.get(field))
                .map(JsonElement::getAsString)
                .map(Path::of);
    }

    /** Thrown by the body of a context if the request specifies it. */
    private static final class BodyFailed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private BodyFailed() {
            super("body");
        }
    }
}

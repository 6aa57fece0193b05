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

    static LdlmDrivenClient open(JsonObject ask) {
        LdlmClientBuilder builder = LdlmClient.builder(ask.get("address").getAsString())
                .retries(ask.get("retries").getAsInt())
                .autoRenewLocks(ask.has("auto_renew") && ask.get("auto_renew").getAsBoolean());
        seconds(ask, "retry_delay_seconds").ifPresent(builder::retryDelay);
        seconds(ask, "lock_timeout_seconds").ifPresent(builder::lockTimeout);
        if (ask.has("password")) {
            builder.password(ask.get("password").getAsString());
        }
        if (ask.has("tls")) {
            builder.tls(tls(ask.getAsJsonObject("tls")));
        }
        return new LdlmDrivenClient(builder.connect());
    }

    /**
     * Runs a request and returns the answer. A request that enters a context has two answers: one after it has entered, and one at the end
     * of the context.
     */
    JsonObject run(String what, JsonObject ask, Consumer<JsonObject> entered) throws InterruptedException {
        switch (what) {
            case "lock", "try_lock" -> {
                return kept(ask, lock(what, ask));
            }
            case "renew" -> {
                return describe(client.renew(name(ask), ask.get("key").getAsString(), renewal(ask)));
            }
            case "renew_object" -> {
                LdlmLock lock = of(ask);
                lock.renew(renewal(ask));
                return describe(lock);
            }
            case "context" -> {
                return context(ask, entered);
            }
            case "unlock" -> client.unlock(name(ask), ask.get("key").getAsString());
            case "unlock_object" -> of(ask).unlock();
            case "leave" -> left(ask.get("of").getAsLong()).countDown();
            case "close" -> client.close();
            default -> throw new IllegalArgumentException("cannot " + what);
        }
        JsonObject done = new JsonObject();
        done.addProperty("unlocked", what.startsWith("unlock"));
        return done;
    }

    private LdlmLock lock(String what, JsonObject ask) throws InterruptedException {
        boolean tries = what.equals("try_lock");
        if (ask.has("async")) {
            try {
                return (tries
                                ? client.tryLockAsync(name(ask), options(ask))
                                : client.lockAsync(name(ask), options(ask)))
                        .get();
            } catch (ExecutionException failed) {
                throw new CompletionException(failed.getCause());
            }
        }
        return tries ? client.tryLock(name(ask), options(ask)) : client.lock(name(ask), options(ask));
    }

    private JsonObject kept(JsonObject ask, LdlmLock lock) {
        locks.put(ask.get("id").getAsLong(), lock);
        return describe(lock);
    }

    private JsonObject context(JsonObject ask, Consumer<JsonObject> entered) throws InterruptedException {
        CountDownLatch left = left(ask.get("id").getAsLong());
        try (LdlmLockContext lock = ask.has("try") && ask.get("try").getAsBoolean()
                ? client.tryLockContext(name(ask), options(ask))
                : client.lockContext(name(ask), options(ask))) {
            entered.accept(kept(ask, lock));
            left.await();
            if (ask.has("body_fails") && ask.get("body_fails").getAsBoolean()) {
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

    private LdlmLock of(JsonObject ask) {
        LdlmLock lock = locks.get(ask.get("of").getAsLong());
        if (lock == null) {
            throw new IllegalArgumentException("no lock of that request");
        }
        return lock;
    }

    private static JsonObject describe(LdlmLock lock) {
        JsonObject answer = new JsonObject();
        answer.addProperty("locked", lock.isLocked());
        answer.addProperty("true", lock.isLocked());
        answer.addProperty("name", lock.name());
        answer.addProperty("key", lock.key());
        lock.fencingToken().ifPresent(token -> answer.addProperty("token", token));
        return answer;
    }

    /** Returns the description of a failure for the test suite, with LDLM's error code or gRPC's status if it has one. */
    static JsonObject describe(Exception thrown) {
        Throwable failed = UserCallbacks.cause(thrown);
        JsonObject answer = new JsonObject();
        answer.addProperty("raised", failed.getClass().getSimpleName());
        answer.addProperty("message", String.valueOf(failed.getMessage()));
        if (failed instanceof LdlmUnavailableException) {
            answer.addProperty("status", "UNAVAILABLE");
        } else if (failed instanceof LdlmRefusedException) {
            answer.addProperty("status", "UNAUTHENTICATED");
        } else if (failed instanceof LdlmException coded && coded.code() != LdlmException.NO_CODE) {
            answer.addProperty("code", coded.code());
        }
        return answer;
    }

    private static String name(JsonObject ask) {
        return ask.get("name").getAsString();
    }

    private static LdlmOptions options(JsonObject ask) {
        LdlmOptions options = LdlmOptions.DEFAULT;
        Optional<Duration> wait = seconds(ask, "wait_timeout_seconds");
        if (wait.isPresent()) {
            options = options.withWaitTimeout(wait.get());
        }
        Optional<Duration> timeout = seconds(ask, "lock_timeout_seconds");
        if (timeout.isPresent()) {
            options = options.withLockTimeout(timeout.get());
        }
        return ask.has("size") ? options.withSize(ask.get("size").getAsInt()) : options;
    }

    private static Duration renewal(JsonObject ask) {
        return Duration.ofSeconds(ask.get("lock_timeout_seconds").getAsLong());
    }

    private static Optional<Duration> seconds(JsonObject ask, String field) {
        return Optional.ofNullable(ask.get(field)).map(JsonElement::getAsLong).map(Duration::ofSeconds);
    }

    private static LdlmTls tls(JsonObject files) {
        return new LdlmTls(path(files, "cert_file"), path(files, "key_file"), path(files, "ca_file"));
    }

    private static Optional<Path> path(JsonObject files, String field) {
        return Optional.ofNullable(files.get(field))
                .map(JsonElement::getAsString)
                .map(Path::of);
    }

    /** Thrown by the body of a context if the request says so. */
    private static final class BodyFailed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private BodyFailed() {
            super("body");
        }
    }
}

package io.claviger.server.http;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.claviger.Capability;
import io.claviger.DeadlockException;
import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LossReason;
import io.claviger.RejectedException;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.LockView;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.http.ApiClient.Reply;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.BackendLease;
import io.claviger.spi.Grant;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/**
 * A client of the HTTP API for the contract, which follows the rules of {@code docs/http.md}. Calls that do not wait
 * run on the caller's thread. Holders come from the engine, since only the console's API lists them.
 */
final class HttpBackend implements LockBackend {
    static final Set<Capability> CAPABILITIES = Set.copyOf(EnumSet.complementOf(EnumSet.of(Capability.HAND_OFF)));

    /** The longest lease stands for a grant without one. */
    private static final double WEEK_SECONDS = 604_800;

    private static final double NANOS_PER_SECOND = 1e9;

    private final TestServer server;
    private final ApiClient api;
    private final TimeSource time;
    private final Executor executor;
    private final HttpRecords records;
    private final Set<Request> requests = ConcurrentHashMap.newKeySet();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final AtomicLong begun = new AtomicLong();
    private final AtomicLong ended = new AtomicLong();
    private volatile boolean closed;

    HttpBackend(TestServer server, TimeSource time, Executor executor) {
        this.server = server;
        this.api = new ApiClient(server.httpUri());
        this.time = time;
        this.executor = executor;
        this.records = new HttpRecords(this, server);
    }

    /** Returns a number that changes with each piece of work. */
    long activity() {
        return begun.get() + ended.get();
    }

    /** Returns whether no work is running, and no waiting call is about to return. */
    boolean isSettled() {
        return ended.get() == begun.get() && requests.stream().allMatch(Request::isSettled);
    }

    /** Returns the failures of waiting calls. */
    List<Throwable> failures() {
        return failures;
    }

    /** Does a piece of work for an open client. */
    <T> CompletableFuture<T> whileOpen(Supplier<T> work) {
        return closed ? CompletableFuture.failedFuture(isClosed()) : work(work);
    }

    private <T> CompletableFuture<T> work(Supplier<T> work) {
        begun.incrementAndGet();
        try {
            return CompletableFuture.completedFuture(work.get());
        } catch (RejectedException refused) {
            return CompletableFuture.failedFuture(refused);
        } finally {
            ended.incrementAndGet();
        }
    }

    private void run(Runnable work) {
        work(() -> {
                    work.run();
                    return true;
                })
                .join();
    }

    private static RejectedException isClosed() {
        return new RejectedException("the client is closed");
    }

    @Override
    public Set<Capability> capabilities() {
        return CAPABILITIES;
    }

    @Override
    public Executor executor() {
        return executor;
    }

    @Override
    public TimeSource time() {
        return time;
    }

    @Override
    public CompletableFuture<Optional<Lease>> acquire(AcquireRequest wanted) {
        if (closed) {
            return CompletableFuture.failedFuture(isClosed());
        }
        Request request = new Request(wanted);
        run(request::start);
        return request.result;
    }

    @Override
    public CompletableFuture<Lease> adopt(String text) {
        throw new UnsupportedOperationException(lacks(Capability.HAND_OFF));
    }

    @Override
    public CompletableFuture<List<Holder>> holders(String name) {
        return whileOpen(() -> server
                .query(machine -> machine.lock(name, EngineLimits.MAX_HOLDERS_REPORTED, 0))
                .map(LockView::holders)
                .orElse(List.of())
                .stream()
                .filter(claim -> !claim.revoked() && !claim.kept())
                .map(claim -> new Holder(
                        new FencingToken(claim.token()),
                        claim.permits(),
                        Optional.of(claim.actor()).filter(actor -> !actor.isEmpty()),
                        claim.label()))
                .toList());
    }

    @Override
    public KeyValueBackend keyValues() {
        return records;
    }

    @Override
    public void close() {
        closed = true;
        run(() -> {
            // Waiters first, so that none of them gets a lock of this client.
            requests.forEach(request -> request.result.completeExceptionally(isClosed()));
            requests.forEach(Request::closeGrant);
        });
    }

    private final class Request implements Grant {
        private final String path = ApiClient.newRequest();
        private final AcquireRequest wanted;
        private final CompletableFuture<Optional<Lease>> result = new CompletableFuture<>();
        private volatile @Nullable BackendLease lease;
        private volatile long validUntilNanos;

        Request(AcquireRequest wanted) {
            this.wanted = wanted;
        }

        void start() {
            requests.add(this);
            // A request without a grant has failed, was cancelled, or has reached its limit.
            result.whenComplete((granted, failure) -> {
                if (failure != null || granted.isEmpty()) {
                    run(() -> delete(true));
                }
            });
            long sent = time.nanoTime();
            answered(sent, api.put(path, body(wanted.isTry() ? 0 : 0.001)));
            wanted.waitLimit()
                    .filter(limit -> !result.isDone() && limit.toDays() < 1)
                    .ifPresent(limit -> time.schedule(() -> result.complete(Optional.empty()), limit.toNanos()));
        }

        private String body(double waitSeconds) {
            JsonObject body = new JsonObject();
            body.addProperty("name", wanted.name());
            if (wanted.capacity() == EngineLimits.READ_WRITE_CAPACITY
                    && (wanted.isExclusive() || wanted.permits() == 1)) {
                body.addProperty("mode", wanted.isExclusive() ? "write" : "read");
            } else {
                body.addProperty("capacity", wanted.capacity());
                body.addProperty("permits", wanted.permits());
            }
            body.addProperty("ttl_seconds", leaseNanos() == 0 ? WEEK_SECONDS : leaseNanos() / NANOS_PER_SECOND);
            body.addProperty("wait_seconds", waitSeconds);
            wanted.options().actor().ifPresent(actor -> body.addProperty("actor", actor));
            wanted.options()
                    .atLeast()
                    .ifPresent(least -> body.addProperty("at_least_seconds", least.toNanos() / NANOS_PER_SECOND));
            return body.toString().replace("'", "\\u0027");
        }

        private void answered(long sent, Reply reply) {
            if (result.isDone()) {
                return;
            }
            switch (reply.summary()) {
                case "200 held" -> granted(sent, reply);
                case "423 busy" -> result.complete(Optional.empty());
                case "429 queued", "429 ready" -> {
                    long next = time.nanoTime();
                    later(api.start("PUT", path, body(30)), response -> answered(next, response));
                }
                case "409 deadlock" -> result.completeExceptionally(deadlock(reply));
                case "409 other_capacity" ->
                    result.completeExceptionally(
                            new RejectedException(reply.http().body()));
                default -> throw new AssertionError(reply.http().body());
            }
        }

        private DeadlockException deadlock(Reply reply) {
            return new DeadlockException(
                    wanted.name(),
                    reply.json().getAsJsonArray("cycle").asList().stream()
                            .map(JsonElement::getAsJsonObject)
                            .map(wait -> new DeadlockException.Wait(
                                    wait.get("actor").getAsString(),
                                    wait.get("name").getAsString()))
                            .toList());
        }

        private void later(CompletableFuture<Reply> call, Consumer<Reply> then) {
            call.thenAcceptAsync(reply -> run(() -> then.accept(reply)), executor)
                    .exceptionally(failure -> {
                        failures.add(failure);
                        return null;
                    });
        }

        private void granted(long sent, Reply reply) {
            extend(sent, reply);
            BackendLease granted =
                    new BackendLease(HttpBackend.this, this, wanted.name(), reply.token(), wanted.isExclusive());
            lease = granted;
            granted.watch();
            watch(granted);
            if (leaseNanos() != 0 && !wanted.isManual()) {
                renewLater(granted);
            }
            result.complete(Optional.of(granted));
        }

        private void extend(long sent, Reply reply) {
            validUntilNanos = sent + (long) (reply.json().get("valid_seconds").getAsDouble() * NANOS_PER_SECOND);
        }

        private void watch(BackendLease held) {
            later(api.start("GET", path + "?wait=30", ""), reply -> {
                if (reply.status() != 200) {
                    held.lose(reply.summary().equals("410 revoked") ? LossReason.REVOKED : LossReason.EXPIRED);
                } else if (held.isHeld()) {
                    watch(held);
                }
            });
        }

        private void renewLater(BackendLease held) {
            time.schedule(
                    () -> {
                        if (held.isHeld() && renew(0).join()) {
                            renewLater(held);
                        }
                    },
                    leaseNanos() / 3);
        }

        boolean isSettled() {
            BackendLease held = lease;
            if (held == null) {
                return api.get(path).summary().equals("429 queued");
            }
            return !held.isHeld() || api.get(path).status() == 200;
        }

        void closeGrant() {
            BackendLease held = lease;
            if (held != null) {
                held.lose(LossReason.CLIENT_CLOSED);
                delete(false);
            }
        }

        private boolean delete(boolean unused) {
            requests.remove(this);
            return api.delete(path + "?unused=" + unused).status() == 204;
        }

        @Override
        public String key() {
            return path;
        }

        @Override
        public long leaseNanos() {
            return wanted.leaseNanos();
        }

        @Override
        public long leftNanos() {
            return leaseNanos() == 0 ? Long.MAX_VALUE : validUntilNanos - time.nanoTime();
        }

        @Override
        public LossReason overdueReason() {
            return LossReason.EXPIRED;
        }

        @Override
        public CompletableFuture<Boolean> renew(long newLeaseNanos) {
            if (newLeaseNanos != 0 && newLeaseNanos != leaseNanos()) {
                throw new TestAbortedException("skipped: the HTTP API cannot change the length of a lease");
            }
            return work(() -> {
                long sent = time.nanoTime();
                Reply reply = api.renew(path);
                if (reply.status() == 200) {
                    extend(sent, reply);
                }
                return reply.status() == 200;
            });
        }

        @Override
        public CompletableFuture<Boolean> release(boolean unused, Optional<LossReason> lost) {
            return work(() -> delete(unused));
        }

        @Override
        public CompletableFuture<Optional<String>> handOff(Duration adoptable) {
            throw new UnsupportedOperationException(lacks(Capability.HAND_OFF));
        }

        @Override
        public void ended(boolean overdue) {
            // The watch ends with the server's grant, and the renewals with the lease.
        }
    }
}

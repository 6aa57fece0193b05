package io.claviger.server.http.ldlm;

import io.claviger.engine.Event;
import io.claviger.server.access.Caller;
import io.claviger.server.access.FairShareReserve;
import io.claviger.server.admin.RequestDeniedException;
import io.claviger.server.http.route.Answer;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.ldlm.LdlmReply;
import io.claviger.server.ldlm.LdlmSession;
import io.claviger.server.ldlm.LdlmSessions;
import io.claviger.server.limits.Network;
import io.claviger.server.sequencer.MachineLoop;
import io.claviger.wire.ProtocolTexts;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Manages the sessions of the REST API, and passes their requests to the engine. Thread-safe. */
public final class RestSessions {
    private static final int ID_BYTES = 16;

    /** How many of the longest unused sessions are searched for one without locks, which a new session replaces. */
    private static final int MAX_SEARCHED = 100;

    private final MachineLoop loop;
    private final LdlmSessions ldlm;
    private final long idleNanos;

    /** The sessions by id, in the order of their last use. */
    private final Map<String, RestSession> open = Collections.synchronizedMap(new LinkedHashMap<>(16, 0.75f, true));

    /** The number of sessions of each identity. Guarded by {@link #open}. */
    private final Map<String, Integer> counts = new HashMap<>();

    private final SecureRandom random = new SecureRandom();
    private volatile @Nullable Future<?> checks;

    /** @param idle how long a session lasts without a request */
    public RestSessions(MachineLoop loop, LdlmSessions ldlm, Duration idle) {
        this.loop = loop;
        this.ldlm = ldlm;
        this.idleNanos = idle.toNanos();
    }

    /** A request to a session of LDLM. It runs on the engine's thread. */
    interface Question<T> {
        /** Submits the request. Returns an action that withdraws it. */
        Runnable ask(LdlmSession session, LdlmReply<T> reply);
    }

    /** Starts to check every second for expired sessions. */
    public void start() {
        checks = loop.executor()
                .scheduleWithFixedDelay(
                        () -> longestUnused(any -> true, Integer.MAX_VALUE).forEach(this::endIfExpired),
                        1,
                        1,
                        TimeUnit.SECONDS);
    }

    /** Ends the checks for expired sessions. */
    public void stop() {
        Future<?> running = checks;
        if (running != null) {
            running.cancel(false);
        }
    }

    /**
     * Opens a session with a random secret id. Many scripts never end their sessions. So if there are too many, the new
     * one replaces a session without locks, of the same identity or of one that has more (A6). The result is empty if all
     * have locks.
     *
     * @param ip the client's IP address, not its host name
     */
    CompletionStage<Optional<RestSession>> create(Caller caller, String ip) {
        synchronized (open) {
            int free = HttpLimits.MAX_SESSIONS - open.size();
            if (free > 0 && (!caller.isNamed() || FairShareReserve.isLeft(count(caller.name()), free))) {
                return CompletableFuture.completedFuture(Optional.of(add(caller, ip)));
            }
        }
        List<RestSession> candidates = Stream.concat(
                        longestUnused(session -> session.belongsTo(caller), MAX_SEARCHED).stream(),
                        longestUnused(session -> count(session.identity()) > count(caller.name()), MAX_SEARCHED)
                                .stream())
                .toList();
        return ldlm.firstWithoutLocks(candidates, RestSession::ldlm)
                .thenApply(found -> found.filter(RestSession::endIfUnused).map(replaced -> {
                    release(replaced);
                    return add(caller, ip);
                }));
    }

    private int count(String identity) {
        return counts.getOrDefault(identity, 0);
    }

    private List<RestSession> longestUnused(Predicate<RestSession> wanted, int most) {
        synchronized (open) {
            return open.values().stream().filter(wanted).limit(most).toList();
        }
    }

    private RestSession add(Caller caller, String ip) {
        byte[] id = new byte[ID_BYTES];
        random.nextBytes(id);
        String address = Network.of(new InetSocketAddress(ip, 0));
        // There is no connection to close: if the outcome of a request is unknown, the method ask ends the session.
        LdlmSession session = ldlm.newSession(caller, ProtocolTexts.ldlmRestLabel(ip), address, () -> {});
        RestSession opened =
                new RestSession(HexFormat.of().formatHex(id), caller, session, idleNanos, System.nanoTime());
        synchronized (open) {
            open.put(opened.id(), opened);
            counts.merge(caller.name(), 1, Integer::sum);
        }
        return opened;
    }

    /**
     * Returns the session with the given id; null if it does not exist or has expired.
     *
     * @throws RequestDeniedException if it belongs to another identity (A2)
     */
    @Nullable
    RestSession find(Caller caller, String id) {
        RestSession session = open.get(id);
        if (session == null || endIfExpired(session)) {
            return null;
        }
        if (!session.ldlm().accepts(caller)) {
            throw new RequestDeniedException(ldlm.gate().denyOtherSession(caller));
        }
        return session;
    }

    private boolean endIfExpired(RestSession session) {
        boolean expired = session.endIfExpired(System.nanoTime());
        if (expired) {
            release(session);
        }
        return expired;
    }

    /**
     * Ends a session. The result completes when its locks are released. It is false if the session had already ended.
     */
    CompletableFuture<Boolean> end(RestSession session) {
        return session.end() ? release(session) : CompletableFuture.completedFuture(false);
    }

    private CompletableFuture<Boolean> release(RestSession session) {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        synchronized (open) {
            open.remove(session.id());
            counts.merge(session.identity(), -1, Integer::sum);
        }
        loop.run(() -> session.ldlm().end(() -> released.complete(true)));
        return released;
    }

    /**
     * Passes a request to the engine, and answers within {@link HttpLimits#ENGINE}. If the outcome is unknown by then,
     * the answer says so, and the session ends, which releases its locks.
     *
     * @param form converts LDLM's answer
     * @param threads runs the callbacks of the result
     */
    <T> CompletableFuture<Answer> ask(
            RestSession session, Question<T> question, Function<T, Answer> form, Executor threads) {
        Asked<T> asked = start(session, question);
        asked.response().orTimeout(HttpLimits.ENGINE.toMillis(), TimeUnit.MILLISECONDS);
        return answer(session, asked, form, threads);
    }

    /**
     * A request that was passed to the engine.
     *
     * @param withdraw withdraws it, or gives its grant back. Any thread may run this
     */
    record Asked<T>(CompletableFuture<T> response, Runnable withdraw) {}

    /** Passes a request to the engine, without a time limit. */
    <T> Asked<T> start(RestSession session, Question<T> question) {
        CompletableFuture<T> response = new CompletableFuture<>();
        CompletableFuture<Runnable> withdrawal = new CompletableFuture<>();
        loop.run(() -> withdrawal.complete(question.ask(session.ldlm(), new LdlmReply<>() {
            @Override
            public void answer(T answer) {
                response.complete(answer);
            }

            @Override
            public void unavailable(String why) {
                response.completeExceptionally(new IllegalStateException(why));
            }

            @Override
            public void denied(Event.Rejected refusal) {
                response.completeExceptionally(new RequestDeniedException(refusal));
            }
        })));
        return new Asked<>(response, () -> withdrawal.thenAccept(loop::run));
    }

    /** Returns the answer to a request. If its outcome is unknown, the session ends. */
    <T> CompletableFuture<Answer> answer(
            RestSession session, Asked<T> asked, Function<T, Answer> form, Executor threads) {
        return asked.response()
                .handleAsync(
                        (answer, failure) -> {
                            if (session.isEnded()) {
                                return RestAnswers.BAD_COOKIE;
                            }
                            if (failure == null) {
                                return form.apply(answer);
                            }
                            if (failure instanceof RequestDeniedException denied) {
                                return Answer.denied(denied);
                            }
                            // Withdraw the request first, because the server may be configured to keep the locks of
                            // ended sessions.
                            asked.withdraw().run();
                            end(session);
                            return failure instanceof TimeoutException
                                    ? RestAnswers.LATE
                                    : RestAnswers.unknown(String.valueOf(failure.getMessage()));
                        },
                        threads);
    }
}

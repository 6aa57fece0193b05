package io.claviger.ldlm;

import io.claviger.protocol.ldlm.Error;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.RefreshLockRequest;
import io.claviger.protocol.ldlm.RenewRequest;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.protocol.ldlm.UnlockRequest;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A simulated server on the test's thread. It grants every request, unless the test has set other answers for the next
 * calls. Calls without an answer can be answered later.
 */
final class ScriptedServer implements LdlmWire {
    /** A call as it arrived. */
    record Call(String method, Object request, Outcome<Object> outcome) {
        void answer(Object reply, long connection) {
            outcome.answered(reply, connection);
        }

        void fail(Status status) {
            outcome.failed(status, true);
        }
    }

    private final Deque<Consumer<Call>> script = new ArrayDeque<>();
    private final Set<String> unknown = new HashSet<>();
    private final Set<Long> live = new HashSet<>(Set.of(1L));
    private final List<Call> calls = new ArrayList<>();
    private final List<Call> cancelled = new ArrayList<>();
    private ConnectionEnd listener = connection -> {};
    private long connection = 1;
    private int keys;
    private boolean closed;
    private boolean down;

    // ------------------------------------------------------------------------------------------ script of the test

    /** Sets how the next call without a script is handled. */
    ScriptedServer then(Consumer<Call> treatment) {
        script.add(treatment);
        return this;
    }

    ScriptedServer thenFail(Status status, int times) {
        for (int i = 0; i < times; i++) {
            then(call -> call.outcome().failed(status, false));
        }
        return this;
    }

    /** Handles the next request, but loses its answer. */
    ScriptedServer thenLoseTheAnswer() {
        return then(call -> call.outcome().failed(Status.UNAVAILABLE, true));
    }

    ScriptedServer thenAnswer(Object reply) {
        return then(call -> call.answer(reply, connection));
    }

    ScriptedServer thenSayNothing() {
        return then(call -> {});
    }

    /** Sets whether all calls fail. */
    void down(boolean isDown) {
        down = isDown;
    }

    /** Makes the server reject calls of a method as unknown. */
    void doesNotKnow(String method) {
        unknown.add(method);
    }

    void knows(String method) {
        unknown.remove(method);
    }

    /** Ends the connection. Later calls use the next connection. */
    void endConnection() {
        long ended = connection++;
        live.remove(ended);
        live.add(connection);
        listener.ended(ended);
    }

    long connection() {
        return connection;
    }

    List<Call> calls() {
        return calls;
    }

    List<Call> cancelled() {
        return cancelled;
    }

    /** Returns the names of the methods that were called. */
    List<String> methods() {
        return calls.stream().map(Call::method).toList();
    }

    /** Returns the requests without the random keys of lock requests. */
    List<Object> requests() {
        return calls.stream().map(call -> withoutKey(call.request())).toList();
    }

    private static Object withoutKey(Object request) {
        if (request instanceof LockRequest lock) {
            return lock.toBuilder().clearKey().build();
        }
        return request instanceof TryLockRequest lock
                ? lock.toBuilder().clearKey().build()
                : request;
    }

    Call last() {
        return calls.get(calls.size() - 1);
    }

    long count(String method) {
        return methods().stream().filter(method::equals).count();
    }

    boolean isClosed() {
        return closed;
    }

    // ------------------------------------------------------------------------------------------ answers

    static LockResponse refusal(int code, String message) {
        return LockResponse.newBuilder().setError(error(code, message)).build();
    }

    static UnlockResponse unlockRefusal(int code, String message) {
        return UnlockResponse.newBuilder().setError(error(code, message)).build();
    }

    private static Error error(int code, String message) {
        return Error.newBuilder().setCodeValue(code).setMessage(message).build();
    }

    LockResponse grant(String name) {
        return LockResponse.newBuilder()
                .setLocked(true)
                .setName(name)
                .setKey("key-" + ++keys)
                .build();
    }

    private static LockResponse renewed(String name, String key) {
        return LockResponse.newBuilder()
                .setLocked(true)
                .setName(name)
                .setKey(key)
                .build();
    }

    private Object granting(Object request) {
        if (request instanceof LockRequest lock) {
            return grant(lock.getName());
        } else if (request instanceof TryLockRequest lock) {
            return grant(lock.getName());
        } else if (request instanceof RenewRequest renew) {
            return renewed(renew.getName(), renew.getKey());
        } else if (request instanceof RefreshLockRequest refresh) {
            return renewed(refresh.getName(), refresh.getKey());
        }
        return UnlockResponse.newBuilder()
                .setUnlocked(true)
                .setName(((UnlockRequest) request).getName())
                .build();
    }

    // ------------------------------------------------------------------------------------------ connection

    @SuppressWarnings("unchecked")
    @Override
    public <Q, R> Runnable start(MethodDescriptor<Q, R> method, Q request, Outcome<R> outcome) {
        Call call = new Call(String.valueOf(method.getBareMethodName()), request, (Outcome<Object>) outcome);
        calls.add(call);
        if (closed || down) {
            call.outcome().failed(Status.UNAVAILABLE, false);
        } else if (unknown.contains(call.method())) {
            call.fail(Status.UNIMPLEMENTED);
        } else if (script.isEmpty()) {
            call.answer(granting(request), connection);
        } else {
            script.remove().accept(call);
        }
        return () -> {
            cancelled.add(call);
            call.fail(Status.CANCELLED);
        };
    }

    @Override
    public boolean isLive(long number) {
        return live.contains(number);
    }

    @Override
    public void onConnectionEnd(ConnectionEnd told) {
        listener = told;
    }

    @Override
    public void close() {
        closed = true;
    }
}

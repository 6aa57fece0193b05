package io.claviger.ldlm;

import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource.Timer;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A call with its retries. It is retried only while the server is unavailable. */
final class RetriedCall<Q, R> {
    private final LdlmCallDispatcher calls;
    private final RpcSpec<Q, R> rpc;
    private final LdlmCallDispatcher.AttemptUndoAction<R> undo;
    private final CompletableFuture<RpcResponse<R>> result = new CompletableFuture<>();

    /** This object guards all fields below. */
    private @Nullable Attempt current;

    private @Nullable Timer retry;
    private int failures;
    private boolean perhapsDone;

    RetriedCall(LdlmCallDispatcher calls, RpcSpec<Q, R> rpc, LdlmCallDispatcher.AttemptUndoAction<R> undo) {
        this.calls = calls;
        this.rpc = rpc;
        this.undo = undo;
        result.whenComplete((response, failure) -> {
            if (failure != null) {
                abort();
            }
        });
    }

    CompletableFuture<RpcResponse<R>> result() {
        return result;
    }

    void attempt() {
        MethodDescriptor<Q, R> method = calls.isOldServer() ? rpc.olderMethod().orElse(rpc.method()) : rpc.method();
        Attempt attempt = new Attempt(method);
        synchronized (this) {
            if (result.isDone()) {
                return;
            }
            current = attempt;
        }
        attempt.start();
    }

    void fail(LdlmException failure) {
        result.completeExceptionally(failure);
    }

    private void abort() {
        Attempt abandoned;
        synchronized (this) {
            abandoned = current;
            if (retry != null) {
                retry.cancel();
            }
        }
        if (abandoned != null) {
            abandoned.cancel();
        }
    }

    private void onResponse(Attempt attempt, R message, long connection) {
        RpcResponse<R> response = new RpcResponse<>(message, connection, attempt.sent, wasPerhapsDone());
        if (!result.complete(response)) {
            undo.undo(attempt.key, message);
        }
    }

    private synchronized boolean wasPerhapsDone() {
        return perhapsDone;
    }

    private void failed(Attempt attempt, Status status, boolean sent) {
        if (result.isDone()) {
            return;
        }
        if (status.getCode() == Status.Code.UNIMPLEMENTED
                && rpc.olderMethod().isPresent()
                && attempt.method.equals(rpc.method())) {
            calls.serverIsOld();
            attempt();
            return;
        }
        int failed = countFailure(sent);
        int retries = rpc.retries();
        if (!calls.isRetryable(status) || (retries >= 0 && failed > retries)) {
            fail(calls.failure(rpc, status, wasPerhapsDone()));
            return;
        }
        Duration delay = calls.settings().retryDelay();
        LdlmCallDispatcher.log(
                calls.settings(),
                System.Logger.Level.WARNING,
                () -> "could not " + rpc.what() + ": "
                        + GrpcCallFailure.of(calls.settings().server(), status).message() + "; retry " + failed
                        + (retries < 0 ? "" : " of " + retries) + " in " + delay);
        scheduleRetry(delay);
    }

    private synchronized int countFailure(boolean sent) {
        perhapsDone |= sent;
        return ++failures;
    }

    private synchronized void scheduleRetry(Duration delay) {
        if (!result.isDone()) {
            retry = calls.time().schedule(this::attempt, delay.toNanos());
        }
    }

    private final class Attempt implements LdlmWire.Outcome<R> {
        private final MethodDescriptor<Q, R> method;
        private final String key = UUID.randomUUID().toString();
        private final SendTime sent = SendTime.now(calls.time());

        /** This attempt guards all fields below. */
        private @Nullable Runnable cancel;

        private @Nullable Timer deadline;
        private boolean ended;
        private boolean cancelled;
        private boolean overdue;

        Attempt(MethodDescriptor<Q, R> method) {
            this.method = method;
        }

        void start() {
            Runnable canceller = calls.transport().start(method, rpc.request().apply(key), this);
            boolean late;
            synchronized (this) {
                cancel = canceller;
                late = cancelled && !ended;
                if (!ended && !late && rpc.deadline().isPresent()) {
                    deadline = calls.time()
                            .schedule(this::expire, rpc.deadline().get().toNanos());
                }
            }
            if (late) {
                canceller.run();
            }
        }

        void cancel() {
            Runnable canceller;
            synchronized (this) {
                cancelled = true;
                canceller = ended ? null : cancel;
            }
            if (canceller != null) {
                canceller.run();
            }
        }

        private void expire() {
            synchronized (this) {
                overdue = true;
            }
            cancel();
        }

        /** Records that the attempt has ended. Returns whether its deadline had passed. */
        private synchronized boolean end() {
            ended = true;
            if (deadline != null) {
                deadline.cancel();
            }
            return overdue;
        }

        @Override
        public void answered(R response, long connection) {
            end();
            RetriedCall.this.onResponse(this, response, connection);
        }

        @Override
        public void failed(Status status, boolean wasSent) {
            boolean isOverdue = end();
            // The end of a connection is not enough: a server may keep locks after it, or over a restart.
            if (wasSent && (status.getCode() == Status.Code.CANCELLED || status.getCode() == Status.Code.UNAVAILABLE)) {
                undo.undo(key, null);
            }
            if (isOverdue) {
                RetriedCall.this.failed(
                        this,
                        Status.DEADLINE_EXCEEDED.withDescription("no response within "
                                + rpc.deadline().map(Duration::toString).orElse("the deadline")),
                        wasSent);
            } else {
                RetriedCall.this.failed(this, status, wasSent);
            }
        }
    }
}

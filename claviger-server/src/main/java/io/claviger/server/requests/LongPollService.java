package io.claviger.server.requests;

import io.claviger.server.access.Caller;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.WatchRegistry;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.wire.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Serves long polls for changes. Each call is a watch that ends with its first response. Thread-safe; the results never
 * fail.
 */
public final class LongPollService {
    /** How long a response may stay queued in the scheduler beyond the wait of its call. Clients allow a call 4 s. */
    private static final long MAX_QUEUED_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final AuthorizationGate gate;
    private final StateMachineLoop loop;
    private final AdaptiveTimeout timeout = new AdaptiveTimeout(System::nanoTime);

    /** Creates the service of a server. */
    public LongPollService(AuthorizationGate gate, StateMachineLoop loop) {
        this.gate = gate;
        this.loop = loop;
    }

    /**
     * Starts a call for a snapshot, or for the changes after a position. If there are none, it may wait for one.
     *
     * @param disconnect closes the client's connection
     */
    public LongPoll poll(Caller caller, Request.Watch request, CallWaitPolicy wait, Runnable disconnect) {
        LongPoll poll = new LongPoll(caller, wait, disconnect);
        loop.run(() -> poll.start(request));
        return poll;
    }

    /** One call. It must be closed when its response has been sent, or cannot be. */
    public final class LongPoll implements WatchRegistry.WatchOwner {
        private final CompletableFuture<ApiCallOutcome> result = new CompletableFuture<>();
        private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
        private final CompletableFuture<Void> closed = new CompletableFuture<>();
        private final CompletableFuture<Void> abandoned = new CompletableFuture<>();
        private final Caller caller;
        private final CallWaitPolicy wait;
        private final Runnable disconnect;

        /** Whether the wait has expired. */
        private boolean isDue;

        private LongPoll(Caller caller, CallWaitPolicy wait, Runnable disconnect) {
            this.caller = caller;
            this.wait = wait;
            this.disconnect = disconnect;
            this.isDue = wait.nanos() == 0;
        }

        /** Returns the outcome. */
        public CompletableFuture<ApiCallOutcome> result() {
            return result;
        }

        /** Ends the wait now, because the client has probably left. The call still gets a valid response. */
        public void abandon() {
            abandoned.complete(null);
        }

        /** Closes the watch, and removes it from the scheduler. */
        public void close() {
            closed.complete(null);
        }

        private void start(Request.Watch request) {
            WatchRegistry.Watcher watcher = gate.watches().open(this, request);
            var unused = closed.thenRun(() -> loop.run(watcher::close));
            unused = timeout.apply(opened, false).thenAccept(inTime -> {
                if (!inTime) {
                    result.complete(ApiCallOutcome.Status.TIMED_OUT);
                }
            });
        }

        private void respond(WatchRegistry.Watcher watcher) {
            if (result.isDone()) {
                return;
            }
            if (watcher.isInterrupted()) {
                result.complete(ApiCallOutcome.Status.TIMED_OUT);
            }
            watcher.read(isDue).map(ApiCallOutcome.PollResult::new).ifPresent(result::complete);
            if (opened.complete(true) && !result.isDone()) {
                beginWait(watcher);
            }
        }

        private void beginWait(WatchRegistry.Watcher watcher) {
            if (!isDue && !wait.admission().getAsBoolean()) {
                result.complete(ApiCallOutcome.Status.TOO_MANY_WAITING);
                return;
            }
            after(wait.nanos(), () -> endWait(watcher, MAX_QUEUED_NANOS));
            var unused = abandoned.thenRun(() -> loop.run(() -> endWait(watcher, 0)));
        }

        private void endWait(WatchRegistry.Watcher watcher, long maxQueuedNanos) {
            isDue = true;
            respond(watcher);
            if (!result.isDone()) {
                after(maxQueuedNanos, () -> result.complete(ApiCallOutcome.Status.THROTTLED));
            }
        }

        private void after(long nanos, Runnable task) {
            Future<?> timer = loop.executor().schedule(task, nanos, TimeUnit.NANOSECONDS);
            var unused = result.thenRun(() -> timer.cancel(false));
        }

        @Override
        public Caller caller() {
            return caller;
        }

        @Override
        public void later(Runnable task) {
            loop.executor().execute(task);
        }

        @Override
        public void wake(WatchRegistry.Watcher watcher) {
            later(() -> respond(watcher));
        }

        @Override
        public boolean needsProgress() {
            return false;
        }

        @Override
        public boolean sharesResponses() {
            return true;
        }

        /** The response occupies a thread, so the connection must be closed. */
        @Override
        public void overdue() {
            disconnect.run();
        }
    }
}

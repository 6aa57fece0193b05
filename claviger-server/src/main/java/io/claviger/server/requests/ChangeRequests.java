package io.claviger.server.requests;

import io.claviger.server.access.Caller;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.WatchRegistry;
import io.claviger.server.sequencer.MachineLoop;
import io.claviger.wire.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Answers long polls for changes. Each call is a watch that ends with its first answer. Thread-safe; the results never fail. */
public final class ChangeRequests {
    /** How long an answer may wait for its turn beyond the wait of its call. Clients give a call 4 s. */
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final AuthorizationGate gate;
    private final MachineLoop loop;
    private final Patience patience = new Patience(System::nanoTime);

    /** Creates the calls of a server. */
    public ChangeRequests(AuthorizationGate gate, MachineLoop loop) {
        this.gate = gate;
        this.loop = loop;
    }

    /**
     * Starts a call for a snapshot, or for the changes after a position. If there are none, it may wait for one.
     *
     * @param disconnect closes the client's connection
     */
    public Poll poll(Caller caller, Request.Watch request, Wait wait, Runnable disconnect) {
        Poll poll = new Poll(caller, wait, disconnect);
        loop.run(() -> poll.start(request));
        return poll;
    }

    /** One call. It must be closed when its answer has been sent, or cannot be. */
    public final class Poll implements WatchRegistry.WatchOwner {
        private final CompletableFuture<Outcome> result = new CompletableFuture<>();
        private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
        private final CompletableFuture<Void> closed = new CompletableFuture<>();
        private final CompletableFuture<Void> abandoned = new CompletableFuture<>();
        private final Caller caller;
        private final Wait wait;
        private final Runnable disconnect;

        /** Whether the wait has passed. */
        private boolean isDue;

        private Poll(Caller caller, Wait wait, Runnable disconnect) {
            this.caller = caller;
            this.wait = wait;
            this.disconnect = disconnect;
            this.isDue = wait.nanos() == 0;
        }

        /** Returns the outcome. */
        public CompletableFuture<Outcome> result() {
            return result;
        }

        /** Ends the wait now, because the client has probably left. The call still gets a valid answer. */
        public void abandon() {
            abandoned.complete(null);
        }

        /** Frees the watch and its turn. */
        public void close() {
            closed.complete(null);
        }

        private void start(Request.Watch request) {
            WatchRegistry.Watcher watcher = gate.watches().open(this, request);
            var unused = closed.thenRun(() -> loop.run(watcher::close));
            unused = patience.limit(opened, false).thenAccept(inTime -> {
                if (!inTime) {
                    result.complete(Outcome.Plain.UNANSWERED);
                }
            });
        }

        private void answer(WatchRegistry.Watcher watcher) {
            if (result.isDone()) {
                return;
            }
            if (watcher.isInterrupted()) {
                result.complete(Outcome.Plain.UNANSWERED);
            }
            watcher.read(isDue).map(Outcome.Watched::new).ifPresent(result::complete);
            if (opened.complete(true) && !result.isDone()) {
                beginWait(watcher);
            }
        }

        private void beginWait(WatchRegistry.Watcher watcher) {
            if (!isDue && !wait.admission().getAsBoolean()) {
                result.complete(Outcome.Plain.TOO_MANY_WAITING);
                return;
            }
            after(wait.nanos(), () -> endWait(watcher, TURN_NANOS));
            var unused = abandoned.thenRun(() -> loop.run(() -> endWait(watcher, 0)));
        }

        private void endWait(WatchRegistry.Watcher watcher, long turnNanos) {
            isDue = true;
            answer(watcher);
            if (!result.isDone()) {
                after(turnNanos, () -> result.complete(Outcome.Plain.NO_TURN));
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
            later(() -> answer(watcher));
        }

        @Override
        public boolean needsProgress() {
            return false;
        }

        @Override
        public boolean sharesResponses() {
            return true;
        }

        /** The answer occupies a thread, so it cannot simply stay. */
        @Override
        public void overdue() {
            disconnect.run();
        }
    }
}

package io.claviger.server.requests;

import io.claviger.server.access.Caller;
import io.claviger.server.gate.Gate;
import io.claviger.server.gate.Watches;
import io.claviger.server.sequencer.MachineLoop;
import io.claviger.wire.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Answers long polls for changes. Each call is a watch that ends with its first answer. Thread-safe; the results never fail. */
public final class ChangeRequests {
    private final Gate gate;
    private final MachineLoop loop;
    private final Patience patience = new Patience(System::nanoTime);

    /** Creates the calls of a server. */
    public ChangeRequests(Gate gate, MachineLoop loop) {
        this.gate = gate;
        this.loop = loop;
    }

    /** Returns a snapshot, or the changes after a position. If there are none, the call may wait for one. */
    public CompletableFuture<Outcome> poll(Caller caller, Request.Watch request, Wait wait) {
        Poll poll = new Poll(caller, wait);
        loop.run(() -> poll.start(request));
        return poll.result;
    }

    private final class Poll implements Watches.Owner {
        private final CompletableFuture<Outcome> result = new CompletableFuture<>();
        private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
        private final Caller caller;
        private final Wait wait;

        Poll(Caller caller, Wait wait) {
            this.caller = caller;
            this.wait = wait;
        }

        void start(Request.Watch request) {
            Watches.Watcher watcher = gate.watches().open(this, request);
            var unused = result.thenRun(() -> loop.run(watcher::close));
            unused = patience.limit(opened, false).thenAccept(inTime -> {
                if (!inTime) {
                    result.complete(Outcome.Plain.UNANSWERED);
                }
            });
        }

        private void answer(Watches.Watcher watcher, boolean evenIfEmpty) {
            if (watcher.isInterrupted()) {
                result.complete(Outcome.Plain.UNANSWERED);
            }
            watcher.read(evenIfEmpty).map(Outcome.Watched::new).ifPresent(result::complete);
            if (opened.complete(true) && !result.isDone()) {
                beginWait(watcher);
            }
        }

        private void beginWait(Watches.Watcher watcher) {
            if (!wait.admission().getAsBoolean()) {
                result.complete(Outcome.Plain.TOO_MANY_WAITING);
                return;
            }
            Future<?> timer = loop.executor().schedule(() -> answer(watcher, true), wait.nanos(), TimeUnit.NANOSECONDS);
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
        public void wake(Watches.Watcher watcher) {
            later(() -> answer(watcher, wait.nanos() == 0));
        }

        @Override
        public boolean needsProgress() {
            return false;
        }
    }
}

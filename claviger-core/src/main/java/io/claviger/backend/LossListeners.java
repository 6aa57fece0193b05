package io.claviger.backend;

import io.claviger.LossReason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The listeners of one lease, which are called when it is lost. Thread-safe. */
public final class LossListeners {
    /** A listener that is called after all others have returned. */
    public interface Last extends Consumer<LossReason> {}

    private final Executor executor;

    /** The listeners that have not been called yet. Guarded by this, like the fields below. */
    private List<Consumer<LossReason>> waiting = List.of();

    private @Nullable LossReason reason;
    private int running;

    /** Creates an empty list, whose listeners run on an executor. */
    public LossListeners(Executor executor) {
        this.executor = executor;
    }

    /** Adds a listener. If the lease is already lost, the listener is called now. */
    public void add(Consumer<LossReason> listener) {
        LossReason known;
        synchronized (this) {
            known = reason;
            if (known == null || (listener instanceof Last && running > 0)) {
                List<Consumer<LossReason>> more = new ArrayList<>(waiting);
                more.add(listener);
                waiting = more;
                return;
            }
            running++;
        }
        call(listener, known);
    }

    /** Calls the listeners, each in a task of its own, so that a slow one does not delay the others. */
    public void lost(LossReason why) {
        List<Consumer<LossReason>> now;
        synchronized (this) {
            reason = why;
            now = waiting.stream()
                    .filter(listener -> !(listener instanceof Last))
                    .toList();
            waiting = waiting.stream().filter(Last.class::isInstance).toList();
            // This method counts as well, because there may be no other call to wait for.
            running = now.size() + 1;
        }
        now.forEach(listener -> call(listener, why));
        callLast(why);
    }

    private void call(Consumer<LossReason> listener, LossReason why) {
        UserCallbacks.run(executor, () -> {
            try {
                listener.accept(why);
            } finally {
                callLast(why);
            }
        });
    }

    /** Ends one call. If no other is running, calls the listeners that have waited for that. */
    private void callLast(LossReason why) {
        List<Consumer<LossReason>> last;
        synchronized (this) {
            running--;
            if (running > 0) {
                return;
            }
            last = waiting;
            waiting = List.of();
        }
        last.forEach(listener -> listener.accept(why));
    }
}

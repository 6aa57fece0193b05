package io.claviger.backend;

import io.claviger.LossReason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The listeners of one lease, which are called when it is lost. Thread-safe. */
public final class LeaseLossListeners {
    /** A listener that is called after all others have returned. */
    public interface FinalListener extends Consumer<LossReason> {}

    private final Executor executor;

    /** The listeners that have not been called yet. Guarded by this, like the fields below. */
    private List<Consumer<LossReason>> waiting = List.of();

    private @Nullable LossReason reason;
    private int running;

    /** Creates an empty list, whose listeners run on an executor. */
    public LeaseLossListeners(Executor executor) {
        this.executor = executor;
    }

    /** Adds a listener. If the lease is already lost, the listener is called now. */
    public void add(Consumer<LossReason> listener) {
        LossReason known;
        synchronized (this) {
            known = reason;
            if (known == null || (listener instanceof FinalListener && running > 0)) {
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
    public void lost(LossReason lossReason) {
        List<Consumer<LossReason>> now;
        synchronized (this) {
            reason = lossReason;
            now = waiting.stream()
                    .filter(listener -> !(listener instanceof FinalListener))
                    .toList();
            waiting = waiting.stream().filter(FinalListener.class::isInstance).toList();
            // This method counts as well, because there may be no other call to wait for.
            running = now.size() + 1;
        }
        now.forEach(listener -> call(listener, lossReason));
        callLast(lossReason);
    }

    private void call(Consumer<LossReason> listener, LossReason lossReason) {
        UserCallbacks.run(executor, () -> {
            try {
                listener.accept(lossReason);
            } finally {
                callLast(lossReason);
            }
        });
    }

    /** Ends one call. If no other is running, calls the listeners that have waited for that. */
    private void callLast(LossReason lossReason) {
        List<Consumer<LossReason>> last;
        synchronized (this) {
            running--;
            if (running > 0) {
                return;
            }
            last = waiting;
            waiting = List.of();
        }
        last.forEach(listener -> listener.accept(lossReason));
    }
}

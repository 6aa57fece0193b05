package io.claviger.server.http.route;

import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.javalin.http.Context;
import java.util.function.BooleanSupplier;
import org.eclipse.jetty.server.Request;

/** Counts a call in the limit of waiting calls, from its admission until its response. Thread-safe. */
public final class WaitingCallAdmission {
    private final Slot slot;
    private boolean isCompleted;

    private WaitingCallAdmission(Slot slot) {
        this.slot = slot;
    }

    /** Returns the check that a call must pass before it waits. Any thread may make it. */
    public static BooleanSupplier admission(Context context) {
        Request request = HttpCallContext.jetty(context);
        WaitingCallAdmission call =
                new WaitingCallAdmission(HttpCallContext.of(context).slot());
        Request.addCompletionListener(request, failure -> call.complete());
        // In a burst, the call waits for the engine first. Meanwhile it must not keep other connections of its address
        // out.
        call.admit();
        return call::admit;
    }

    private synchronized boolean admit() {
        return !isCompleted && slot.beginWait();
    }

    private synchronized void complete() {
        isCompleted = true;
        slot.endWait();
    }
}

package io.claviger.server.http.route;

import io.claviger.server.limits.Places.Place;
import io.javalin.http.Context;
import java.util.function.BooleanSupplier;
import org.eclipse.jetty.server.Request;

/** Counts a call in the limit of waiting calls, from its admission until its answer. Thread-safe. */
public final class WaitingCall {
    private final Place place;
    private boolean isAnswered;

    private WaitingCall(Place place) {
        this.place = place;
    }

    /** Returns the check that a call must pass before it waits. Any thread may make it. */
    public static BooleanSupplier admission(Context context) {
        Request request = Call.jetty(context);
        WaitingCall call = new WaitingCall(Call.of(context).place());
        Request.addCompletionListener(request, failure -> call.answered());
        // In a burst, the call waits for the engine first. Meanwhile it must not keep other connections of its address
        // out.
        call.admit();
        return call::admit;
    }

    private synchronized boolean admit() {
        return !isAnswered && place.beginWait();
    }

    private synchronized void answered() {
        isAnswered = true;
        place.endWait();
    }
}

package io.claviger.engine;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A copy of the live sessions. It is made in short steps, like a {@link LockCopy}. All ages are those at its start, so they can be
 * compared.
 */
public final class SessionCopy {
    private final MachineState state;
    private final long startNanos;
    private final List<SessionView> views;
    private List<SessionState> sessions;
    private int next;

    SessionCopy(MachineState state) {
        this.state = state;
        this.startNanos = state.shownNanos;
        this.sessions = state.sessions.copy();
        this.views = new ArrayList<>(sessions.size());
    }

    /** Copies some more sessions. Returns whether the copy is complete. */
    public boolean advance() {
        Queries queries = new Queries(state);
        for (int read = 0; read < LockCopy.STEP && next < sessions.size(); read++) {
            SessionState session = sessions.get(next++);
            if (state.sessions.contains(session)) {
                views.add(queries.view(session, startNanos));
            }
        }
        if (next < sessions.size()) {
            return false;
        }
        sessions = List.of();
        return true;
    }

    /** Returns the copied sessions, in no order. */
    public List<SessionView> sessions() {
        return Collections.unmodifiableList(views);
    }
}

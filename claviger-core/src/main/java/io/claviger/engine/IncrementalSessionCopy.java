package io.claviger.engine;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A copy of the live sessions. It is made in short steps, like a {@link IncrementalLockCopy}. All ages are those at its start, so they can be
 * compared.
 */
public final class IncrementalSessionCopy {
    private final MachineState state;
    private final long startNanos;
    private final List<SessionView> views;
    private List<SessionState> sessions;
    private int next;

    IncrementalSessionCopy(MachineState state) {
        this.state = state;
        this.startNanos = state.queryNanos;
        this.sessions = state.sessions.copy();
        this.views = new ArrayList<>(sessions.size());
    }

    /** Copies some more sessions. Returns whether the copy is complete. */
    public boolean advance() {
        EngineStateQueries queries = new EngineStateQueries(state);
        for (int read = 0; read < IncrementalLockCopy.STEP && next < sessions.size(); read++) {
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

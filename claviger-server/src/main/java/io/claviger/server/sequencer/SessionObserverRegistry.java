package io.claviger.server.sequencer;

import io.claviger.engine.Event;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the observer of each session of a sequencer, and delivers the session's notices to it. Confined to the
 * sequencer's thread.
 */
public final class SessionObserverRegistry {
    private static final Logger log = LoggerFactory.getLogger(SessionObserverRegistry.class);

    private final LongObjectMap<Consumer<Event.Notice>> bySession = new LongObjectHashMap<>();

    /** Creates an empty registry. */
    public SessionObserverRegistry() {}

    /** Adds the observer of a session. Replaces an earlier one. */
    public void add(long session, Consumer<Event.Notice> observer) {
        bySession.put(session, observer);
    }

    /** Removes the observer of a session. */
    public void remove(long session) {
        bySession.remove(session);
    }

    /** Passes a notice to the observer of its session, if there is one. */
    public void notifyObserver(Event.Notice notice) {
        Consumer<Event.Notice> observer = bySession.get(notice.session());
        if (observer != null) {
            try {
                observer.accept(notice);
            } catch (RuntimeException broken) {
                // A failure of one observer must not keep notices from the others.
                log.error("An observer failed", broken);
            } catch (OutOfMemoryError full) {
                // The memory for buffers, which is outside the heap. Unlike a full heap, that does not end the process.
                log.error("An observer failed for lack of memory: {}", full.getMessage());
            }
        }
    }
}

package io.claviger.server.ldlm;

import io.claviger.engine.Event;
import io.claviger.internal.SessionIdFormat;
import io.claviger.protocol.ldlm.Error;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.claviger.server.access.Caller;
import io.claviger.wire.ProtocolTexts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs the events of a session with LDLM's texts. Sessions and expiries are logged at level INFO. Requests and
 * responses are logged at level DEBUG, although the original server uses INFO, because the engine's single thread
 * writes them. Keys are never logged.
 */
final class SessionLog {
    private static final Logger log = LoggerFactory.getLogger(SessionLog.class);

    private final String label;
    private final Caller caller;

    /**
     * Creates the log of a session.
     *
     * @param label the label of the session, which names the client
     */
    SessionLog(String label, Caller caller) {
        this.caller = caller;
        this.label = label;
    }

    /** Returns whether requests are logged. */
    static boolean logsRequests() {
        return log.isDebugEnabled();
    }

    /** Returns whether the end of sessions is logged. */
    static boolean logsSessions() {
        return log.isInfoEnabled();
    }

    void started(long session) {
        at(Level.INFO, session).log("Session started");
    }

    void ended(long session) {
        at(Level.INFO, session).log("Session ended");
    }

    void cleanup(long session, int locks) {
        at(Level.INFO, session).addKeyValue("num_locks", locks).log("Client session cleanup");
    }

    void expired(long session, String lock) {
        at(Level.INFO, session).addKeyValue("lock", lock).log("Lock timer timeout");
    }

    void request(long session, String kind, String lock) {
        at(Level.DEBUG, session).addKeyValue("lock", lock).log(kind + " request");
    }

    /** Returns a reply that logs the response and then passes it on. */
    <T> LdlmReply<T> response(long session, String kind, LdlmReply<T> reply) {
        return new LdlmReply<>() {
            @Override
            public void answer(T response) {
                told(session, kind, response);
                reply.answer(response);
            }

            @Override
            public void unavailable(String why) {
                at(Level.DEBUG, session).addKeyValue("error", why).log(kind + " response");
                reply.unavailable(why);
            }

            @Override
            public void denied(Event.Rejected refusal) {
                reply.denied(refusal);
            }
        };
    }

    private void told(long session, String kind, Object response) {
        LoggingEventBuilder event = at(Level.DEBUG, session);
        if (response instanceof LockResponse lock) {
            event = event.addKeyValue("lock", lock.getName())
                    .addKeyValue("locked", lock.getLocked())
                    .addKeyValue("error", lock.hasError() ? words(lock.getError()) : null);
        } else if (response instanceof UnlockResponse unlock) {
            event = event.addKeyValue("lock", unlock.getName())
                    .addKeyValue("unlocked", unlock.getUnlocked())
                    .addKeyValue("error", unlock.hasError() ? words(unlock.getError()) : null);
        }
        event.log(kind + " response");
    }

    private static String words(Error error) {
        return error.getMessage();
    }

    private LoggingEventBuilder at(Level level, long session) {
        LoggingEventBuilder event = log.atLevel(level);
        if (!log.isEnabledForLevel(level)) {
            return event;
        }
        String who = ProtocolTexts.addressInLdlmLabel(label).orElse(label);
        event = event.addKeyValue("session_id", SessionIdFormat.format(session)).addKeyValue("remote_address", who);
        return caller.isNamed() ? event.addKeyValue("identity", caller.name()) : event;
    }
}

package io.claviger.server.ldlm;

import io.claviger.engine.Event;
import io.claviger.internal.text.SessionIdFormat;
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
final class LdlmSessionLogger {
    private static final Logger log = LoggerFactory.getLogger(LdlmSessionLogger.class);

    private final String label;
    private final Caller caller;

    /**
     * Creates the log of a session.
     *
     * @param label the label of the session, which names the client
     */
    LdlmSessionLogger(String label, Caller caller) {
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

    /** Returns a responder that logs the response and then forwards it. */
    <T> LdlmResponder<T> response(long session, String kind, LdlmResponder<T> responder) {
        return new LdlmResponder<>() {
            @Override
            public void respond(T response) {
                logResponse(session, kind, response);
                responder.respond(response);
            }

            @Override
            public void unavailable(String why) {
                at(Level.DEBUG, session).addKeyValue("error", why).log(kind + " response");
                responder.unavailable(why);
            }

            @Override
            public void denied(Event.Rejected rejection) {
                responder.denied(rejection);
            }
        };
    }

    private void logResponse(long session, String kind, Object response) {
        LoggingEventBuilder event = at(Level.DEBUG, session);
        if (response instanceof LockResponse lock) {
            event = event.addKeyValue("lock", lock.getName())
                    .addKeyValue("locked", lock.getLocked())
                    .addKeyValue("error", lock.hasError() ? describe(lock.getError()) : null);
        } else if (response instanceof UnlockResponse unlock) {
            event = event.addKeyValue("lock", unlock.getName())
                    .addKeyValue("unlocked", unlock.getUnlocked())
                    .addKeyValue("error", unlock.hasError() ? describe(unlock.getError()) : null);
        }
        event.log(kind + " response");
    }

    private static String describe(Error error) {
        return error.getMessage();
    }

    private LoggingEventBuilder at(Level level, long session) {
        LoggingEventBuilder event = log.atLevel(level);
        if (!log.isEnabledForLevel(level)) {
            return event;
        }
        String remoteAddress = ProtocolTexts.addressInLdlmLabel(label).orElse(label);
        event = event.addKeyValue("session_id", SessionIdFormat.format(session))
                .addKeyValue("remote_address", remoteAddress);
        return caller.isNamed() ? event.addKeyValue("identity", caller.name()) : event;
    }
}

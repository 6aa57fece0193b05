package io.claviger.server.wire;

import io.claviger.engine.Command;
import io.claviger.engine.CorruptDataException;
import io.claviger.engine.EngineLimits;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.Request;
import io.claviger.wire.Request.Apply;

/** Checks that the protocol allows a request on a connection. Each method throws a {@link CorruptDataException} if not. */
final class NativeRequestValidator {
    private NativeRequestValidator() {}

    /** Returns the only request of a connection's first frame. */
    static Request.Opening opening(ClientFrame first) {
        if (first.requests().size() != 1 || !(first.requests().get(0) instanceof Request.Opening opening)) {
            throw new CorruptDataException("the first frame must open a session, continue one, or administer");
        }
        if (opening instanceof Request.Attach attach && attach.attachment() < 2) {
            throw new CorruptDataException("the first connection of a session must have the connection epoch 1");
        }
        return opening;
    }

    /**
     * Checks a request of a later frame.
     *
     * @param administers whether the connection is for administration
     * @param session the session of the connection; 0 = none
     */
    static void check(Request request, boolean administers, long session) {
        if (!administers && session == 0) {
            throw new CorruptDataException("a request before the session was open");
        }
        boolean allowed = switch (request) {
            case Apply apply -> administers == apply.command() instanceof Command.AdminCommand;
            case Request.AdminQuery _ -> administers;
            case Request.Verify _,
                    Request.FindHolders _,
                    Request.ReadRecord _,
                    Request.ListRecords _,
                    Request.ReportExit _,
                    Request.OfWatch _ -> !administers;
            case Request.Opening _ -> false;
        };
        if (!allowed) {
            throw new CorruptDataException(request.getClass().getSimpleName() + " is not allowed on this connection");
        }
        if (request instanceof Request.Watch watch && !watch.selection().isValid()) {
            throw new CorruptDataException("the name of a watch is empty or too long");
        }
        boolean numbered = switch (request) {
            case Apply apply -> !(apply.command() instanceof Command.RenewSession);
            case Request.Verify _, Request.ReportExit _, Request.OfWatch _, Request.Opening _ -> false;
            case Request.Query _ -> true;
        };
        long sequence = request.sequence();
        if (numbered ? sequence < 1 || sequence >= EngineLimits.MAX_NUMBER : sequence != 0) {
            throw new CorruptDataException("the sequence number " + sequence + " is not allowed for this request");
        }
    }
}

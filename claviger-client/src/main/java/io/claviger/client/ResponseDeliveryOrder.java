package io.claviger.client;

import io.claviger.engine.Event;
import io.claviger.wire.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Puts the responses of a frame into the order in which the client handles them. */
final class ResponseDeliveryOrder {
    private ResponseDeliveryOrder() {}

    static List<Response> of(List<Response> responses) {
        if (responses.size() < 2) {
            return responses;
        }
        // The new holder of a lock goes first, because other threads may wait for it. But a loss counts before a later
        // grant, and other responses without a number may report a loss.
        boolean grantsFirst = responses.stream().allMatch(each -> each.sequence() != 0 || isLateGrant(each));
        List<Response> ordered = new ArrayList<>(responses);
        ordered.sort(Comparator.comparingInt(each -> rank(each, grantsFirst)));
        return ordered;
    }

    private static int rank(Response response, boolean grantsFirst) {
        if (response instanceof Response.HeartbeatApplied) {
            // A step of the server may end a lease and confirm a heartbeat. The loss counts first (S7).
            return 2;
        }
        return grantsFirst && isLateGrant(response) ? 0 : 1;
    }

    /** Returns whether a request that had to wait was granted. */
    private static boolean isLateGrant(Response response) {
        return response instanceof Response.EngineEvent eventResponse
                && eventResponse.sequence() == 0
                && eventResponse.event() instanceof Event.Granted;
    }
}

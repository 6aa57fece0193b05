package io.claviger.server.wire;

import io.claviger.server.access.Caller;
import io.claviger.server.requests.ApiCallOutcome;
import io.claviger.server.requests.CallWaitPolicy;
import io.claviger.server.requests.LockRequestParameters;
import io.claviger.server.requests.LockRequestService;
import io.claviger.server.requests.Requester;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.Response.Detached.Stage;
import java.util.concurrent.CompletionStage;

/** Translates the requests about detached locks into calls of the {@link LockRequestService}, which checks the roles. */
final class NativeDetachedHandler {
    private final LockRequestService service;

    NativeDetachedHandler(LockRequestService service) {
        this.service = service;
    }

    /** Serves a request. The stage may complete on any thread. */
    CompletionStage<Response> handle(Request.OfDetached request, Caller caller, String address) {
        String identity = caller.address().isEmpty() ? "" : caller.name();
        return call(request, new Requester(caller, address, address))
                .thenApply(outcome -> outcome instanceof ApiCallOutcome.Refused refused
                        ? new Response.EngineEvent(request.sequence(), refused.reply())
                        : new Response.Detached(
                                request.sequence(),
                                stage(outcome),
                                outcome instanceof ApiCallOutcome.Held held ? held.token() : 0,
                                identity));
    }

    private CompletionStage<ApiCallOutcome> call(Request.OfDetached request, Requester from) {
        String id = LockRequestService.idOfDetached(request.id());
        if (request instanceof Request.AcquireDetached acquire) {
            LockRequestParameters parameters = new LockRequestParameters(
                    acquire.name(),
                    acquire.permits(),
                    acquire.capacity(),
                    acquire.leaseNanos(),
                    acquire.minimumNanos(),
                    acquire.label(),
                    acquire.actor());
            // Each call that waits has a session, so the limits of sessions bound their number.
            return service.put(from, id, parameters, new CallWaitPolicy(acquire.waitNanos(), () -> true));
        }
        if (request instanceof Request.RenewDetached renew) {
            return service.extend(from, id, renew.leaseNanos());
        }
        return request instanceof Request.ReleaseDetached release
                ? service.delete(from, id, release.unused())
                : service.get(from, id, CallWaitPolicy.NONE);
    }

    private static Stage stage(ApiCallOutcome outcome) {
        if (outcome instanceof ApiCallOutcome.Held) {
            return Stage.HELD;
        }
        if (outcome instanceof ApiCallOutcome.Queued queued) {
            return queued.ready() ? Stage.READY : Stage.QUEUED;
        }
        if (outcome instanceof ApiCallOutcome.Busy) {
            return Stage.BUSY;
        }
        return switch ((ApiCallOutcome.Status) outcome) {
            case DONE, RELEASED -> Stage.RELEASED;
            case LOST -> Stage.ABSENT;
            case REVOKED -> Stage.REVOKED;
            case NOT_HELD -> Stage.QUEUED;
            case OTHER_PARAMETERS -> Stage.CONFLICT;
            case TIMED_OUT, TOO_MANY_WAITING -> Stage.UNFINISHED;
            case NO_RECORD, OTHER_WRITE, THROTTLED -> throw new IllegalArgumentException("not an outcome of a lock");
        };
    }
}

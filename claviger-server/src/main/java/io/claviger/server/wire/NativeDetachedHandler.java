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
        return switch (request) {
            case Request.AcquireDetached acquire -> {
                LockRequestParameters parameters = new LockRequestParameters(
                        acquire.name(),
                        acquire.permits(),
                        acquire.capacity(),
                        acquire.leaseNanos(),
                        acquire.minimumNanos(),
                        acquire.label(),
                        acquire.actor());
                // Each call that waits has a session, so the limits of sessions bound their number.
                yield service.put(from, id, parameters, new CallWaitPolicy(acquire.waitNanos(), () -> true));
            }
            case Request.RenewDetached renew -> service.extend(from, id, renew.leaseNanos());
            case Request.ReleaseDetached release -> service.delete(from, id, release.unused());
            case Request.ReadDetached _ -> service.get(from, id, CallWaitPolicy.NONE);
        };
    }

    private static Stage stage(ApiCallOutcome outcome) {
        return switch (outcome) {
            case ApiCallOutcome.Held _ -> Stage.HELD;
            case ApiCallOutcome.Queued queued -> queued.ready() ? Stage.READY : Stage.QUEUED;
            case ApiCallOutcome.Busy _ -> Stage.BUSY;
            case ApiCallOutcome.Status status -> stage(status);
            case ApiCallOutcome.Refused _,
                    ApiCallOutcome.RecordFound _,
                    ApiCallOutcome.RecordWritten _,
                    ApiCallOutcome.VersionMismatch _,
                    ApiCallOutcome.PollResult _ -> throw new IllegalArgumentException("not a stage of a lock");
        };
    }

    private static Stage stage(ApiCallOutcome.Status status) {
        return switch (status) {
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

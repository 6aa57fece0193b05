package io.claviger.client;

import io.claviger.LockClient;
import io.claviger.client.PendingRequest.Failure;
import io.claviger.client.PendingRequest.FailureCause;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long an unsent request waits for a connection. Usually each one waits for the connect timeout. Guarded by
 * its owner's lock.
 *
 * <p>A client that {@linkplain RemoteConfig.Builder#failFast fails fast} counts that timeout from the start of the outage (L16). Its callers may
 * each hold a connection of the pool from which the client needs one too. The callers that still wait after the timeout never have
 * the whole pool. Either they reached the server, and so had their connections beside the client's. Or there is only one.
 */
final class OutageTimeoutPolicy {
    private final SendQueue queue;
    private final TimeSource time;
    private final long timeoutNanos;
    private final boolean failsFast;

    /** The first attempt to connect since a server last responded; null while there is a connection. */
    private @Nullable SendTime outageStart;

    /** The reason with which calls fail at once; null unless they do. */
    private @Nullable String failFastReason;

    /** Whether callers that have reached the server still wait. */
    private boolean othersWait;

    /** The request that may wait although calls fail at once. It also keeps a single caller that retries from spinning. */
    private @Nullable PendingRequest exemptRequest;

    OutageTimeoutPolicy(ClientSettings settings, TimeSource time, SendQueue queue) {
        this.queue = queue;
        this.time = time;
        this.timeoutNanos = settings.connectTimeout().toNanos();
        this.failsFast = settings.failFast();
    }

    /**
     * Records an attempt to connect. A request that was sent cannot time out, so new ones may have to wait for its
     * success.
     */
    void connecting() {
        outageStart = outageStart == null ? SendTime.now(time) : outageStart;
        queue.holdBack(failsFast);
    }

    /** Records that a server has accepted the client. */
    void connected() {
        endOutage();
        queue.holdBack(false);
    }

    private void endOutage() {
        outageStart = null;
        failFastReason = null;
        exemptRequest = null;
    }

    boolean failsAtOnce() {
        return failFastReason != null;
    }

    /** Logs that calls begin to fail at once. */
    static void warn(String reason) {
        System.getLogger(LockClient.class.getName())
                .log(
                        System.Logger.Level.WARNING,
                        "calls fail at once until the client has reconnected: " + reason
                                + ". To let each call wait for connect-timeout, set claviger.fail-fast=false in Spring Boot,"
                                + " or failFast(false) on the client's builder");
    }

    /** Adds a request to the queue, or returns the failure for its caller. It may do both: see {@link #isKept}. */
    @Nullable
    Failure add(PendingRequest request, boolean inSession) {
        String reason = failFastReason;
        if (reason == null || !request.hasCaller() || outlasts(request, inSession, false) || tryExempt(request)) {
            queue.add(request);
            return null;
        }
        if (isKept(request, inSession)) {
            queue.add(request);
        }
        return failure(request, inSession, reason);
    }

    private boolean tryExempt(PendingRequest request) {
        if (othersWait || (exemptRequest != null && exemptRequest.hasCaller())) {
            return false;
        }
        exemptRequest = request;
        return true;
    }

    /** Removes a request from the queue, as {@link SendQueue#removeUnsent} does. */
    boolean takeBack(PendingRequest request) {
        exemptRequest = exemptRequest == request ? null : exemptRequest;
        return queue.removeUnsent(request);
    }

    /** Records a failed attempt, and returns the requests whose callers wait no longer. */
    List<PendingRequest> takeStale(Connector.Ending lastError, boolean inSession) {
        boolean paused = lastError.reason() == ConnectFailure.PAUSED;
        if (paused) {
            endOutage();
        } else if (failsFast && outageStart != null && outageStart.elapsedNanos(time) >= timeoutNanos) {
            failFastReason = lastError.trouble();
            List<PendingRequest> callers =
                    queue.unsent().stream().filter(PendingRequest::hasCaller).toList();
            othersWait = queue.inFlight().stream().anyMatch(PendingRequest::hasCaller)
                    || callers.stream().anyMatch(request -> outlasts(request, inSession, false));
            exemptRequest = othersWait ? null : chooseExempt(callers).orElse(null);
        }
        return queue.takeStale(
                request -> failFastReason != null || isOverdue(request),
                request -> waits(request, inSession, paused),
                request -> isKept(request, inSession));
    }

    /** Prefers a request that continues or ends a holder's work to one that begins new work. */
    private static Optional<PendingRequest> chooseExempt(List<PendingRequest> callers) {
        return callers.stream()
                .filter(PendingRequest::needsGrant)
                .findFirst()
                .or(() -> callers.stream().findFirst());
    }

    private boolean waits(PendingRequest request, boolean inSession, boolean paused) {
        if (outlasts(request, inSession, paused) || (request == exemptRequest && inSession && request.needsGrant())) {
            return true;
        }
        return !isOverdue(request) && (request == exemptRequest || !request.hasCaller());
    }

    private boolean isOverdue(PendingRequest request) {
        return request.submitted.elapsedNanos(time) >= timeoutNanos;
    }

    private boolean outlasts(PendingRequest request, boolean inSession, boolean paused) {
        return request.handler.outlasts(request.submitted.elapsedNanos(time), paused)
                || (failsFast && inSession && request.handler.isQueued());
    }

    /**
     * Returns whether a request is still sent after its caller has given up. Otherwise the server would keep permits for as long as this
     * client lives (L3), or a job whose success was not recorded would run again.
     */
    private boolean isKept(PendingRequest request, boolean inSession) {
        return inSession
                ? request.releasesPermits() || (failsFast && request.needsGrant())
                : request.unusedGrant().isPresent();
    }

    /** Returns the failure of an unsent request. A request that is kept may still be applied. */
    Failure failure(PendingRequest request, boolean inSession, String reason) {
        return new Failure(FailureCause.UNREACHABLE, isKept(request, inSession), reason);
    }
}

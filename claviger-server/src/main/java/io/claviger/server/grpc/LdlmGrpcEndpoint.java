package io.claviger.server.grpc;

import io.claviger.engine.Event;
import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.RefreshLockRequest;
import io.claviger.protocol.ldlm.RenewRequest;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.protocol.ldlm.UnlockRequest;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.claviger.server.ldlm.LdlmResponder;
import io.claviger.server.ldlm.LdlmSession;
import io.claviger.server.sequencer.LockAcquisition;
import io.claviger.server.sequencer.StateMachineLoop;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements the gRPC service of LDLM. Forwards each call to the session of its connection, on the engine's thread. */
final class LdlmGrpcEndpoint extends LDLMGrpc.LDLMImplBase {
    private final StateMachineLoop loop;

    LdlmGrpcEndpoint(StateMachineLoop loop) {
        this.loop = loop;
    }

    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
        acquire(observer, LdlmSessionInterceptor.current(), (session, responder) -> session.lock(request, responder));
    }

    @Override
    public void tryLock(TryLockRequest request, StreamObserver<LockResponse> observer) {
        acquire(
                observer,
                LdlmSessionInterceptor.current(),
                (session, responder) -> session.tryLock(request, responder));
    }

    @Override
    public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
        GrpcResponder<UnlockResponse> responder = new GrpcResponder<>(new UnaryCallResponder<>(observer));
        LdlmSession session = LdlmSessionInterceptor.current();
        loop.run(() -> session.unlock(request, responder));
    }

    @Override
    public void renew(RenewRequest request, StreamObserver<LockResponse> observer) {
        GrpcResponder<LockResponse> responder = new GrpcResponder<>(new UnaryCallResponder<>(observer));
        LdlmSession session = LdlmSessionInterceptor.current();
        loop.run(() -> session.renew(request, responder));
    }

    @Override
    public void refreshLock(RefreshLockRequest request, StreamObserver<LockResponse> observer) {
        renew(
                RenewRequest.newBuilder()
                        .setName(request.getName())
                        .setKey(request.getKey())
                        .setLockTimeoutSeconds(request.getLockTimeoutSeconds())
                        .build(),
                observer);
    }

    /** Requests a lock from a session. */
    private interface LockRequester {
        LockAcquisition request(LdlmSession session, LdlmResponder<LockResponse> responder);
    }

    private void acquire(StreamObserver<LockResponse> observer, LdlmSession session, LockRequester requester) {
        // gRPC accepts a cancellation handler only until the service method returns.
        UnaryCallResponder<LockResponse> call = new UnaryCallResponder<>(observer);
        CancellableLockCall lock = new CancellableLockCall();
        call.onCancel(() -> loop.run(lock::cancelled));
        loop.run(() -> lock.start(() -> requester.request(session, new GrpcResponder<>(call))));
    }

    /** A call that requests a lock. The client may cancel it before or after the session gets the request. */
    private static final class CancellableLockCall {
        private @Nullable LockAcquisition acquisition;
        private boolean cancelled;

        void start(Supplier<LockAcquisition> requester) {
            if (!cancelled) {
                acquisition = requester.get();
            }
        }

        void cancelled() {
            cancelled = true;
            if (acquisition != null) {
                acquisition.cancelled();
            }
        }
    }

    private record GrpcResponder<T>(UnaryCallResponder<T> call) implements LdlmResponder<T> {
        @Override
        public void respond(T response) {
            call.respond(response);
        }

        @Override
        public void unavailable(String why) {
            call.fail(Status.UNAVAILABLE.withDescription(why));
        }

        @Override
        public void denied(Event.Rejected rejection) {
            Status status = rejection.isAtLimit() ? Status.RESOURCE_EXHAUSTED : Status.PERMISSION_DENIED;
            call.fail(status.withDescription(rejection.denial()));
        }
    }
}

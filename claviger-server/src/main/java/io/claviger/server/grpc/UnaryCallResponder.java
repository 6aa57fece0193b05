package io.claviger.server.grpc;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** Sends the response to a call, at most once. Confined to the engine's thread. */
final class UnaryCallResponder<T> {
    private final ServerCallStreamObserver<T> call;
    private boolean responded;

    UnaryCallResponder(StreamObserver<T> observer) {
        this.call = (ServerCallStreamObserver<T>) observer;
    }

    void onCancel(Runnable action) {
        call.setOnCancelHandler(action);
    }

    void respond(T message) {
        if (!responded && !call.isCancelled()) {
            responded = true;
            call.onNext(message);
            call.onCompleted();
        }
    }

    void fail(Status status) {
        if (!responded && !call.isCancelled()) {
            responded = true;
            call.onError(status.asRuntimeException());
        }
    }
}

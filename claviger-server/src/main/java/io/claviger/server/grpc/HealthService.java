package io.claviger.server.grpc;

import io.claviger.protocol.ldlm.LDLMGrpc;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.StreamObserver;

/**
 * Serves gRPC health checks. They need no password, so the service must not keep data for each caller. Therefore
 * {@code Watch} is not implemented, and clients fall back to {@code Check}.
 */
final class HealthService extends HealthGrpc.HealthImplBase {
    private volatile boolean closing;

    /** Reports from now on that the server does not accept requests. */
    void close() {
        closing = true;
    }

    @Override
    public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
        String service = request.getService();
        if (!service.isEmpty() && !service.equals(LDLMGrpc.SERVICE_NAME)) {
            observer.onError(
                    Status.NOT_FOUND.withDescription("there is no such service").asRuntimeException());
            return;
        }
        ServingStatus status = closing ? ServingStatus.NOT_SERVING : ServingStatus.SERVING;
        observer.onNext(HealthCheckResponse.newBuilder().setStatus(status).build());
        observer.onCompleted();
    }
}

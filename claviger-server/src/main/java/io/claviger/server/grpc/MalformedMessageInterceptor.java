package io.claviger.server.grpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/**
 * Ends a call with {@code INVALID_ARGUMENT} if its message cannot be parsed. Without this interceptor, the gRPC library
 * logs a stack trace and reports a failure of the server.
 */
final class MalformedMessageInterceptor implements ServerInterceptor {
    private MalformedMessageInterceptor() {}

    /**
     * Returns the service behind this interceptor. The messages are parsed after the interceptor, so that it can catch
     * the failures.
     */
    static ServerServiceDefinition wrap(ServerServiceDefinition service) {
        return ServerInterceptors.intercept(
                ServerInterceptors.useInputStreamMessages(service), new MalformedMessageInterceptor());
    }

    @Override
    public <A, B> ServerCall.Listener<A> interceptCall(
            ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
        RefusableCall<A, B> refusable = new RefusableCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(refusable, headers)) {
            @Override
            public void onMessage(A message) {
                try {
                    super.onMessage(message);
                } catch (StatusRuntimeException malformed) {
                    refusable.refuse();
                    // The service gets no other notice that the call has ended.
                    super.onCancel();
                }
            }

            @Override
            public void onHalfClose() {
                if (!refusable.refused) {
                    super.onHalfClose();
                }
            }

            @Override
            public void onCancel() {
                if (!refusable.refused) {
                    super.onCancel();
                }
            }
        };
    }

    /** A call whose message may be refused. A response of the service after that is dropped. */
    private static final class RefusableCall<A, B> extends SimpleForwardingServerCall<A, B> {
        private boolean refused;

        RefusableCall(ServerCall<A, B> call) {
            super(call);
        }

        void refuse() {
            refused = true;
            super.close(
                    Status.INVALID_ARGUMENT.withDescription("the message is not what "
                            + getMethodDescriptor().getFullMethodName() + " takes: it cannot be read"),
                    new Metadata());
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!refused) {
                super.close(status, trailers);
            }
        }
    }
}

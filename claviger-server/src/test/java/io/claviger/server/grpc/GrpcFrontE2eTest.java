package io.claviger.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class GrpcFrontE2eTest {

    @Test
    void healthAndReflectionAnswer() throws Exception {
        try (TestServer server = TestServer.builder().grpc().start()) {
            var health = HealthGrpc.newBlockingStub(server.channel()).withDeadlineAfter(20, TimeUnit.SECONDS);
            for (String service : List.of("", "ldlm.LDLM")) {
                assertThat(health.check(HealthCheckRequest.newBuilder()
                                        .setService(service)
                                        .build())
                                .getStatus())
                        .isEqualTo(ServingStatus.SERVING);
            }
            assertThat(services(server)).contains("ldlm.LDLM", "grpc.health.v1.Health");
        }
    }

    @Test
    void aTakenAddressIsSaidInOneLine() {
        try (TestServer first = TestServer.builder().grpc().start()) {
            int port = first.grpc().getPort();
            ServerConfig config =
                    ServerConfig.builder().textPort(0).grpcPort(port).build();
            assertThatThrownBy(() -> ClavigerServer.start(config))
                    .isInstanceOf(ServerStartException.class)
                    .hasMessage("cannot open the gRPC listener on 127.0.0.1:" + port + ": address already in use");
        }
    }

    @Test
    void aPeerThatSpeaksSomethingElseIsNoStackTraceInTheLog() throws Exception {
        try (TestServer server = TestServer.builder().grpc().start();
                Log log = new Log()) {
            for (String noise : List.of(
                    ".ping\n", "GET / HTTP/1.1\r\nHost: a\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nrubbish!!!")) {
                try (RawSocket socket = new RawSocket(server.grpc())) {
                    socket.send(noise).halfClose().rest();
                }
            }
            rubbishMessage(server, "ldlm.LDLM/TryLock");
            rubbishMessage(server, "grpc.health.v1.Health/Check");
            rubbishMessage(server, "grpc.reflection.v1.ServerReflection/ServerReflectionInfo");
            assertThat(server.admin().status().locks()).isZero();
            assertThat(log.traces).isEmpty();
        }
    }

    /** Sends a message whose first field is incomplete. */
    private static void rubbishMessage(TestServer server, String name) {
        var bytes = new io.grpc.MethodDescriptor.Marshaller<byte[]>() {
            @Override
            public java.io.InputStream stream(byte[] value) {
                return new java.io.ByteArrayInputStream(value);
            }

            @Override
            public byte[] parse(java.io.InputStream stream) {
                return new byte[0];
            }
        };
        var method = io.grpc.MethodDescriptor.<byte[], byte[]>newBuilder(bytes, bytes)
                .setType(io.grpc.MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .build();
        assertThatThrownBy(() -> io.grpc.stub.ClientCalls.blockingUnaryCall(
                        server.channel(), method, io.grpc.CallOptions.DEFAULT, new byte[] {10, 9, 1}))
                .hasMessage("INVALID_ARGUMENT: the message is not what " + name + " takes: it cannot be read");
    }

    private static List<String> services(TestServer server) throws Exception {
        CompletableFuture<ServerReflectionResponse> found = new CompletableFuture<>();
        StreamObserver<ServerReflectionRequest> ask = ServerReflectionGrpc.newStub(server.channel())
                .serverReflectionInfo(new StreamObserver<>() {
                    @Override
                    public void onNext(ServerReflectionResponse response) {
                        found.complete(response);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        found.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        ask.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
        ServerReflectionResponse response = found.get(20, TimeUnit.SECONDS);
        ask.onCompleted();
        return response.getListServicesResponse().getServiceList().stream()
                .map(service -> service.getName())
                .toList();
    }

    /** Collects the log messages of libraries that have a stack trace and a visible level. */
    private static final class Log extends Handler implements AutoCloseable {
        private final List<String> traces = new CopyOnWriteArrayList<>();
        private final Logger root = Logger.getLogger("");

        Log() {
            root.addHandler(this);
        }

        @Override
        public void publish(LogRecord record) {
            if (record.getThrown() != null && record.getLevel().intValue() >= Level.INFO.intValue()) {
                traces.add(record.getLoggerName() + ": " + record.getMessage() + " " + record.getThrown());
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {
            root.removeHandler(this);
        }
    }
}

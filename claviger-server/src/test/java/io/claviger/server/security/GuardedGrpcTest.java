package io.claviger.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.claviger.tls.BadSecurityFileException;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the password check and TLS with a real gRPC server. */
class GuardedGrpcTest {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final long LIMIT_SECONDS = 20;

    private final Delays delays = new Delays();
    private final List<ConnectionSecurityGuard> guards = new ArrayList<>();
    private final List<Server> servers = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();

    /** Runs tasks without their delays, and records the delays. */
    private static final class Delays extends ScheduledThreadPoolExecutor {
        private final BlockingQueue<Long> millis = new LinkedBlockingQueue<>();

        private Delays() {
            super(1);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable command, long delay, TimeUnit unit) {
            millis.add(unit.toMillis(delay));
            return super.schedule(command, 0, unit);
        }
    }

    private static final class Echo extends LDLMGrpc.LDLMImplBase {
        @Override
        public void tryLock(TryLockRequest request, StreamObserver<LockResponse> response) {
            response.onNext(LockResponse.getDefaultInstance());
            response.onCompleted();
        }
    }

    /** Returns a method with many messages in both directions, like that of the reflection service. */
    private static MethodDescriptor<TryLockRequest, LockResponse> streaming() {
        return LDLMGrpc.getTryLockMethod().toBuilder()
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .setFullMethodName("test.Echo/Stream")
                .build();
    }

    private static StreamObserver<TryLockRequest> echo(StreamObserver<LockResponse> responses) {
        return new StreamObserver<>() {
            @Override
            public void onNext(TryLockRequest message) {
                responses.onNext(LockResponse.getDefaultInstance());
            }

            @Override
            public void onError(Throwable gone) {}

            @Override
            public void onCompleted() {
                responses.onCompleted();
            }
        };
    }

    private static MethodDescriptor<TryLockRequest, LockResponse> healthCheck() {
        return LDLMGrpc.getTryLockMethod().toBuilder()
                .setFullMethodName("grpc.health.v1.Health/Check")
                .build();
    }

    private Server serve(Security security) throws IOException, BadSecurityFileException {
        ConnectionSecurityGuard guard = ConnectionSecurityGuard.open(security, 1_000);
        guards.add(guard);
        NettyServerBuilder builder =
                NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        builder.addService(new Echo());
        builder.addService(ServerServiceDefinition.builder("grpc.health.v1.Health")
                .addMethod(healthCheck(), ServerCalls.asyncUnaryCall(new Echo()::tryLock))
                .build());
        builder.addService(ServerServiceDefinition.builder("test.Echo")
                .addMethod(streaming(), ServerCalls.asyncBidiStreamingCall(GuardedGrpcTest::echo))
                .build());
        Map<SocketAddress, Slot> places = new ConcurrentHashMap<>();
        guard.protect(
                builder,
                delays,
                client -> places.computeIfAbsent(
                        client,
                        first -> guard.connections().tryAdmit(first, () -> {}).orElseThrow()));
        Server server = builder.build().start();
        servers.add(server);
        return server;
    }

    private Server serveWithPassword() throws IOException, BadSecurityFileException {
        return serve(Security.builder().password("open:sesame").build());
    }

    @AfterEach
    void stop() throws InterruptedException {
        channels.forEach(ManagedChannel::shutdownNow);
        servers.forEach(Server::shutdownNow);
        for (Server server : servers) {
            server.awaitTermination(LIMIT_SECONDS, TimeUnit.SECONDS);
        }
        guards.forEach(ConnectionSecurityGuard::close);
        delays.shutdownNow();
    }

    private ManagedChannel connect(Server server) {
        ManagedChannel channel = NettyChannelBuilder.forAddress("localhost", server.getPort())
                .usePlaintext()
                .build();
        channels.add(channel);
        return channel;
    }

    private static ClientInterceptor with(String... values) {
        Metadata metadata = new Metadata();
        for (String value : values) {
            metadata.put(AUTHORIZATION, value);
        }
        return MetadataUtils.newAttachHeadersInterceptor(metadata);
    }

    private static boolean isLetIn(ManagedChannel channel, String... authorization) {
        try {
            LDLMGrpc.newBlockingStub(channel)
                    .withInterceptors(with(authorization))
                    .withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS)
                    .tryLock(TryLockRequest.getDefaultInstance());
            return true;
        } catch (StatusRuntimeException refused) {
            assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.UNAUTHENTICATED);
            assertThat(refused.getStatus().getDescription())
                    .isEqualTo(authorization.length == 0 ? "missing credentials" : "invalid credentials");
            return false;
        }
    }

    private static String basic(String pair) {
        return Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void passwordsInAllForms() throws Exception {
        Server server = serveWithPassword();
        assertThat(isLetIn(connect(server))).isFalse();
        assertThat(delays.millis).isEmpty();
        for (String right : new String[] {
            "open:sesame", "Bearer open:sesame", "bearer  open:sesame", "Basic " + basic("me:open:sesame")
        }) {
            assertThat(isLetIn(connect(server), right)).as(right).isTrue();
        }
        for (String wrong : new String[] {
            "", "open", "Basic", "Basic open:sesame", "Basic " + basic("open"), "Basic !", "Bearer x", "open:sesame2"
        }) {
            assertThat(isLetIn(connect(server), wrong)).as(wrong).isFalse();
        }
        assertThat(delays.millis).containsExactly(100L, 200L, 400L, 800L, 1600L, 2000L, 2000L);
    }

    @Test
    void theFirstValueCounts() throws Exception {
        Server server = serveWithPassword();
        assertThat(isLetIn(connect(server), "open:sesame", "x")).isTrue();
        assertThat(isLetIn(connect(server), "x", "open:sesame")).isFalse();
    }

    @Test
    void aPasswordThatBeginsLikeAScheme() throws Exception {
        Server server = serve(Security.builder().password("Bearer x").build());
        assertThat(isLetIn(connect(server), "Bearer x")).isTrue();
        assertThat(isLetIn(connect(server), "Bearer Bearer x")).isTrue();
        assertThat(isLetIn(connect(server), "x")).isFalse();
    }

    @Test
    void whoHasProvenItIsNotSlowedByAnother() throws Exception {
        Server server = serveWithPassword();
        ManagedChannel proven = connect(server);
        assertThat(isLetIn(proven, "open:sesame")).isTrue();
        assertThat(isLetIn(connect(server), "x")).isFalse();
        assertThat(isLetIn(proven, "open:sesame")).isTrue();
        assertThat(delays.millis).isEmpty();
        // The connection cannot use this to guess passwords faster, and new connections are delayed.
        assertThat(isLetIn(proven, "x")).isFalse();
        assertThat(isLetIn(connect(server), "open:sesame")).isTrue();
        assertThat(delays.millis).containsExactly(100L, 200L);
    }

    @Test
    void streamsAreAskedToo_andStartAfterTheirDelay() throws Exception {
        Server server = serveWithPassword();
        assertThat(stream(connect(server), "x")
                        .handle((n, refused) -> Status.fromThrowable(refused).getDescription())
                        .get(LIMIT_SECONDS, TimeUnit.SECONDS))
                .isEqualTo("invalid credentials");
        assertThat(stream(connect(server), "open:sesame").get(LIMIT_SECONDS, TimeUnit.SECONDS))
                .isEqualTo(100);
        assertThat(delays.millis).containsExactly(100L);
    }

    /** Sends a hundred messages at once, and counts the answers. */
    private static CompletableFuture<Integer> stream(ManagedChannel channel, String password) {
        CompletableFuture<Integer> count = new CompletableFuture<>();
        StreamObserver<LockResponse> responses = new StreamObserver<>() {
            private int responses;

            @Override
            public void onNext(LockResponse response) {
                responses++;
            }

            @Override
            public void onError(Throwable refused) {
                count.completeExceptionally(refused);
            }

            @Override
            public void onCompleted() {
                count.complete(responses);
            }
        };
        StreamObserver<TryLockRequest> requests = ClientCalls.asyncBidiStreamingCall(
                ClientInterceptors.intercept(channel, with(password)).newCall(streaming(), io.grpc.CallOptions.DEFAULT),
                responses);
        for (int i = 0; i < 100; i++) {
            requests.onNext(TryLockRequest.getDefaultInstance());
        }
        requests.onCompleted();
        return count;
    }

    @Test
    void probesAreNotAsked() throws Exception {
        LockResponse response = ClientCalls.blockingUnaryCall(
                connect(serveWithPassword()),
                healthCheck(),
                io.grpc.CallOptions.DEFAULT.withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS),
                TryLockRequest.getDefaultInstance());
        assertThat(response).isEqualTo(LockResponse.getDefaultInstance());
    }

    @Test
    void withoutPasswordNobodyIsAsked() throws Exception {
        Server server = serve(Security.none());
        assertThat(isLetIn(connect(server))).isTrue();
        assertThat(isLetIn(connect(server), "any")).isTrue();
    }
}

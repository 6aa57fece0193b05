package io.claviger.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a whole server with TLS and a password, over its gRPC front. */
class GuardedServerTest {
    private static final long LIMIT_SECONDS = 20;

    @TempDir
    private Path folder;

    private static LDLMGrpc.LDLMBlockingStub client(ManagedChannel channel, String password) {
        Metadata metadata = new Metadata();
        metadata.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), password);
        return LDLMGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata))
                .withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS);
    }

    private static ServerConfig config(Security security) {
        return ServerConfig.builder()
                .textPort(ServerConfig.OFF)
                .grpcPort(0)
                .security(security)
                .build();
    }

    @Test
    void grpcFront_asksForTlsAndPassword() throws Exception {
        TestPki pki = new TestPki(folder);
        pki.serve(pki.issue("server"));
        Security security = Security.builder()
                .tls(pki.certificate(), pki.key())
                .password("p")
                .build();
        try (TestServer server = TestServer.start(config(security))) {
            int port = server.grpc().getPort();
            ManagedChannel channel = NettyChannelBuilder.forAddress("localhost", port)
                    .sslContext(GrpcSslContexts.forClient()
                            .trustManager(pki.authority().toFile())
                            .build())
                    .build();
            try {
                TryLockRequest request =
                        TryLockRequest.newBuilder().setName("a").build();
                assertThatThrownBy(() -> client(channel, "x").tryLock(request))
                        .isInstanceOf(StatusRuntimeException.class)
                        .hasMessage("UNAUTHENTICATED: invalid credentials");
                // The previous failure delays this call, but the call succeeds.
                assertThat(client(channel, "p").tryLock(request).getLocked()).isTrue();
                assertThat(HealthGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS)
                                .check(HealthCheckRequest.getDefaultInstance())
                                .getStatus())
                        .isEqualTo(ServingStatus.SERVING);
            } finally {
                channel.shutdownNow().awaitTermination(LIMIT_SECONDS, TimeUnit.SECONDS);
            }
        }
    }

    @Test
    void grpcFront_asksForClientCertificates() throws Exception {
        TestPki pki = new TestPki(folder);
        pki.serve(pki.issue("server"));
        Security security = Security.builder()
                .tls(pki.certificate(), pki.key())
                .clientCa(pki.authority())
                .build();
        try (TestServer server = TestServer.start(config(security))) {
            int port = server.grpc().getPort();
            assertThat(lockWith(port, pki, pki.issue("client"))).isTrue();
            assertThatThrownBy(() -> lockWith(port, pki, null))
                    .isInstanceOf(StatusRuntimeException.class)
                    .hasMessageStartingWith("UNAVAILABLE");
        }
    }

    private static boolean lockWith(int port, TestPki pki, @Nullable X509Bundle identity) throws Exception {
        SslContextBuilder context =
                GrpcSslContexts.forClient().trustManager(pki.authority().toFile());
        if (identity != null) {
            context.keyManager(identity.getKeyPair().getPrivate(), identity.getCertificatePath());
        }
        ManagedChannel channel = NettyChannelBuilder.forAddress("localhost", port)
                .sslContext(context.build())
                .build();
        try {
            return client(channel, "")
                    .tryLock(TryLockRequest.newBuilder().setName("a").build())
                    .getLocked();
        } finally {
            channel.shutdownNow().awaitTermination(LIMIT_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Test
    void aBadFileIsSaidInOneLine() {
        Path absent = folder.resolve("absent.pem");
        Security security = Security.builder().tls(absent, absent).build();
        assertThatThrownBy(() -> ClavigerServer.start(config(security)))
                .isInstanceOfSatisfying(
                        ServerStartException.class,
                        failed -> assertThat(failed.reason()).isEqualTo(ServerStartException.Reason.BAD_FILE))
                .hasMessage("TLS certificate file " + absent + ": no such file");
    }
}

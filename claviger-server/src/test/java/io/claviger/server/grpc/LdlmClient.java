package io.claviger.server.grpc;

import com.google.common.util.concurrent.ListenableFuture;
import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.RefreshLockRequest;
import io.claviger.protocol.ldlm.RenewRequest;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.protocol.ldlm.UnlockRequest;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/** A client of LDLM with one connection, which uses the generated stubs. */
record LdlmClient(ManagedChannel channel, Metadata headers) implements AutoCloseable {
    LdlmClient(ManagedChannel channel) {
        this(channel, new Metadata());
    }

    static LdlmClient connect(InetSocketAddress server) {
        return new LdlmClient(
                NettyChannelBuilder.forAddress(server).usePlaintext().build());
    }

    /** Returns a client that sends a password over the same connection. */
    LdlmClient with(String password) {
        Metadata credentials = new Metadata();
        credentials.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), password);
        return new LdlmClient(channel, credentials);
    }

    private Channel withHeaders() {
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    LDLMGrpc.LDLMBlockingStub calls() {
        return LDLMGrpc.newBlockingStub(withHeaders()).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    LockResponse tryLock(String name) {
        return calls().tryLock(TryLockRequest.newBuilder().setName(name).build());
    }

    LockResponse tryLock(TryLockRequest.Builder request) {
        return calls().tryLock(request.build());
    }

    LockResponse lock(LockRequest.Builder request) {
        return calls().lock(request.build());
    }

    /** Requests a lock without a deadline, and returns a future of the answer. */
    ListenableFuture<LockResponse> lockLater(LockRequest.Builder request) {
        return LDLMGrpc.newFutureStub(withHeaders()).lock(request.build());
    }

    /** Sends the headers of a call, and never its request. */
    void beginCall() {
        withHeaders()
                .newCall(LDLMGrpc.getLockMethod(), CallOptions.DEFAULT)
                .start(new ClientCall.Listener<>() {}, new Metadata());
    }

    UnlockResponse unlock(String name, String key) {
        return calls().unlock(
                        UnlockRequest.newBuilder().setName(name).setKey(key).build());
    }

    LockResponse renew(String name, String key, int seconds) {
        return calls().renew(RenewRequest.newBuilder()
                .setName(name)
                .setKey(key)
                .setLockTimeoutSeconds(seconds)
                .build());
    }

    LockResponse refresh(String name, String key, int seconds) {
        return calls().refreshLock(RefreshLockRequest.newBuilder()
                .setName(name)
                .setKey(key)
                .setLockTimeoutSeconds(seconds)
                .build());
    }

    /** Closes the connection. */
    @Override
    public void close() {
        channel.shutdownNow();
    }
}

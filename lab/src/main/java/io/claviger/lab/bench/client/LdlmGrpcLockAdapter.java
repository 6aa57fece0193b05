package io.claviger.lab.bench.client;

import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.UnlockRequest;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;

/** LDLM's gRPC service, on Claviger or on LDLM's own server. Each thread has a connection, which is its session. */
record LdlmGrpcLockAdapter(int port) implements LockServiceAdapter {

    @Override
    public ThreadLock open(String name) {
        ManagedChannel channel = Grpc.newChannelBuilderForAddress(
                        "127.0.0.1", port, InsecureChannelCredentials.create())
                .directExecutor()
                .build();
        LDLMGrpc.LDLMBlockingStub stub = LDLMGrpc.newBlockingStub(channel);
        return new ThreadLock() {
            private String key = "";

            @Override
            public void acquire() {
                LockResponse response =
                        stub.lock(LockRequest.newBuilder().setName(name).build());
                if (!response.getLocked()) {
                    throw new IllegalStateException("the server has refused to lock: " + response);
                }
                key = response.getKey();
            }

            @Override
            public void release() {
                UnlockResponse response = stub.unlock(
                        UnlockRequest.newBuilder().setName(name).setKey(key).build());
                if (!response.getUnlocked()) {
                    throw new IllegalStateException("the server has refused to unlock: " + response);
                }
            }

            @Override
            public void close() {
                channel.shutdownNow();
            }
        };
    }

    @Override
    public void close() {
        // The threads own the connections.
    }
}

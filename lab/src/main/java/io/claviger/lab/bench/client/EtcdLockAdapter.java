package io.claviger.lab.bench.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;

/**
 * The lock service of etcd, which {@code jetcd} uses too. All threads share a connection, and each has a lease. The three messages are
 * written by the numbers of their fields, so no generated code is needed.
 */
final class EtcdLockAdapter implements LockServiceAdapter {
    private static final long LEASE_SECONDS = 600;
    private static final MethodDescriptor<Empty, Empty> GRANT_LEASE = method("etcdserverpb.Lease/LeaseGrant");
    private static final MethodDescriptor<Empty, Empty> LOCK = method("v3lockpb.Lock/Lock");
    private static final MethodDescriptor<Empty, Empty> UNLOCK = method("v3lockpb.Lock/Unlock");

    /** The field of a response that has the id of a lease, or the key of a lock. */
    private static final int RESULT = 2;

    private final ManagedChannel channel;

    EtcdLockAdapter(int port) {
        channel = Grpc.newChannelBuilderForAddress("127.0.0.1", port, InsecureChannelCredentials.create())
                .directExecutor()
                .build();
    }

    static MethodDescriptor<Empty, Empty> method(String name) {
        MethodDescriptor.Marshaller<Empty> messages = ProtoUtils.marshaller(Empty.getDefaultInstance());
        return MethodDescriptor.newBuilder(messages, messages)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .build();
    }

    /** Returns a message with the fields 1, 2 and so on. */
    static Empty message(Field... fields) {
        UnknownFieldSet.Builder numbered = UnknownFieldSet.newBuilder();
        for (int i = 0; i < fields.length; i++) {
            numbered.addField(i + 1, fields[i]);
        }
        return Empty.newBuilder().setUnknownFields(numbered.build()).build();
    }

    private Field call(MethodDescriptor<Empty, Empty> method, Field... fields) {
        return ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, message(fields))
                .getUnknownFields()
                .getField(RESULT);
    }

    @Override
    public ThreadLock open(String name) {
        Field lease =
                call(GRANT_LEASE, Field.newBuilder().addVarint(LEASE_SECONDS).build());
        Field lock = Field.newBuilder()
                .addLengthDelimited(ByteString.copyFromUtf8(name))
                .build();
        return new ThreadLock() {
            private Field key = Field.getDefaultInstance();

            @Override
            public void acquire() {
                key = call(LOCK, lock, lease);
            }

            @Override
            public void release() {
                var unused = call(UNLOCK, key);
            }

            @Override
            public void close() {
                // The lease ends by itself.
            }
        };
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}

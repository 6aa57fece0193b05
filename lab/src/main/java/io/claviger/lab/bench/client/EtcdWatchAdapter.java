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
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** The watches of etcd. As in its Go client, they share a stream. The listeners run on the network's thread, and events are not decoded. */
final class EtcdWatchAdapter implements WatchServiceAdapter, StreamObserver<Empty> {
    private static final MethodDescriptor<Empty, Empty> PUT = EtcdLockAdapter.method("etcdserverpb.KV/Put");
    private static final MethodDescriptor<Empty, Empty> WATCH =
            EtcdLockAdapter.method("etcdserverpb.Watch/Watch").toBuilder()
                    .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                    .build();

    /** The fields of a response. The ids of a stream count from 0. */
    private static final int ID = 2;

    private static final int CREATED = 3;
    private static final int EVENTS = 11;

    private final ManagedChannel channel;
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private final StreamObserver<Empty> requests;

    private record Listener(Runnable begun, Runnable changed) {}

    EtcdWatchAdapter(int port) {
        channel = Grpc.newChannelBuilderForAddress("127.0.0.1", port, InsecureChannelCredentials.create())
                .directExecutor()
                .build();
        requests = ClientCalls.asyncBidiStreamingCall(channel.newCall(WATCH, CallOptions.DEFAULT), this);
    }

    private static Empty message(ByteString... fields) {
        return EtcdLockAdapter.message(Stream.of(fields)
                .map(bytes -> Field.newBuilder().addLengthDelimited(bytes).build())
                .toArray(Field[]::new));
    }

    @Override
    public void put(String key) {
        ByteString bytes = ByteString.copyFromUtf8(key);
        var unused = ClientCalls.blockingUnaryCall(channel, PUT, CallOptions.DEFAULT, message(bytes, bytes));
    }

    @Override
    public void watch(String key, Runnable begun, Runnable changed) {
        listeners.add(new Listener(begun, changed));
        requests.onNext(message(message(ByteString.copyFromUtf8(key)).toByteString()));
    }

    @Override
    public void onNext(Empty response) {
        UnknownFieldSet fields = response.getUnknownFields();
        Listener listener = listeners.get(
                fields.hasField(ID) ? fields.getField(ID).getVarintList().get(0).intValue() : 0);
        if (fields.hasField(CREATED)) {
            listener.begun.run();
        }
        fields.getField(EVENTS).getLengthDelimitedList().forEach(event -> listener.changed.run());
    }

    @Override
    public void onError(Throwable failure) {
        System.err.println("the watches of etcd have failed: " + failure);
    }

    @Override
    public void onCompleted() {
        System.err.println("etcd has ended the watches");
    }
}

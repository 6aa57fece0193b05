package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowResponse;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Encodes and decodes JRaft's messages between nodes: the kind, the state of the sender's disk, and protobuf. */
@SuppressWarnings("EnumOrdinal") // DiskState documents it.
final class RaftMessageCodec {
    /**
     * The kind of a message is its position in this list. Each response follows its request. JRaft's calls for
     * administration cannot be made.
     */
    private static final List<Message> KINDS = List.of(
            AppendEntriesRequest.getDefaultInstance(),
            AppendEntriesResponse.getDefaultInstance(),
            RequestVoteRequest.getDefaultInstance(),
            RequestVoteResponse.getDefaultInstance(),
            TimeoutNowRequest.getDefaultInstance(),
            TimeoutNowResponse.getDefaultInstance(),
            InstallSnapshotRequest.getDefaultInstance(),
            InstallSnapshotResponse.getDefaultInstance(),
            GetFileRequest.getDefaultInstance(),
            GetFileResponse.getDefaultInstance(),
            ErrorResponse.getDefaultInstance());

    private static final int HEADER_BYTES = 2;

    private RaftMessageCodec() {}

    /** Returns whether nodes exchange messages of this kind. */
    static boolean isKnown(Message message) {
        return kind(message) >= 0;
    }

    private static int kind(Message message) {
        for (int kind = 0; kind < KINDS.size(); kind++) {
            if (KINDS.get(kind).getClass().isInstance(message)) {
                return kind;
            }
        }
        return -1;
    }

    /** Returns an empty response to a request. */
    static Message emptyResponseTo(Message request) {
        return KINDS.get(kind(request) + 1);
    }

    static byte[] encode(Message message, DiskState sender) {
        byte[] encoded = new byte[HEADER_BYTES + message.getSerializedSize()];
        encoded[0] = (byte) kind(message);
        encoded[1] = (byte) sender.ordinal();
        try {
            message.writeTo(CodedOutputStream.newInstance(encoded, HEADER_BYTES, encoded.length - HEADER_BYTES));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return encoded;
    }

    static Message decode(byte[] encoded) {
        try {
            return KINDS.get(encoded[0])
                    .getParserForType()
                    .parseFrom(encoded, HEADER_BYTES, encoded.length - HEADER_BYTES);
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }

    /** Returns the state of the sender's disk. */
    static DiskState disk(byte[] encoded) {
        return DiskState.values()[encoded[1]];
    }
}

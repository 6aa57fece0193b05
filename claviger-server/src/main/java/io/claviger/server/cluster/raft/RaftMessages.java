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

/** The form of JRaft's messages between nodes: the kind, the state of the sender's disk, and protobuf. */
@SuppressWarnings("EnumOrdinal") // DiskState documents it.
final class RaftMessages {
    /** The kind is a position here. Each answer follows its request. JRaft's calls for administration cannot be made. */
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

    private RaftMessages() {}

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

    /** Returns an empty answer to a request. */
    static Message answerTo(Message request) {
        return KINDS.get(kind(request) + 1);
    }

    static byte[] encode(Message message, DiskState sender) {
        byte[] form = new byte[HEADER_BYTES + message.getSerializedSize()];
        form[0] = (byte) kind(message);
        form[1] = (byte) sender.ordinal();
        try {
            message.writeTo(CodedOutputStream.newInstance(form, HEADER_BYTES, form.length - HEADER_BYTES));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return form;
    }

    static Message decode(byte[] form) {
        try {
            return KINDS.get(form[0]).getParserForType().parseFrom(form, HEADER_BYTES, form.length - HEADER_BYTES);
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }

    /** Returns the state of the sender's disk. */
    static DiskState disk(byte[] form) {
        return DiskState.values()[form[1]];
    }
}

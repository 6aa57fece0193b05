package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.google.protobuf.Message;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerTransport;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** Sends the calls of JRaft to the members, and notes what their answers tell about them. Thread-safe. */
final class OutgoingCalls {
    /**
     * How long a call waits for its answer at least. JRaft's limits for votes and heartbeats are too short for a slow disk
     * or a pause of the collector, and the port notices a dead connection by itself.
     */
    private static final long LEAST_MILLIS = 10_000;

    private final Map<String, Executor> ordered = new ConcurrentHashMap<>();
    private final Map<String, ReplicationWatch> watches = new ConcurrentHashMap<>();
    private final PeerTransport port;
    private final Contacts contacts;
    private final Supplier<DiskState> disk;
    private final BiPredicate<Member, Message> isAllowed;
    private final StaleMembers staleMembers = new StaleMembers();

    /**
     * Creates the sender.
     *
     * @param disk returns the state of this node's disk
     * @param isAllowed decides whether a request is sent. To JRaft, one that is not sent looks like a lost one
     */
    OutgoingCalls(PeerTransport port, Contacts contacts, Supplier<DiskState> disk, BiPredicate<Member, Message> isAllowed) {
        this.port = port;
        this.contacts = contacts;
        this.disk = disk;
        this.isAllowed = isAllowed;
    }

    /** Sends a request. The callback never runs on the calling thread, which holds locks of JRaft. */
    void call(Member to, Message request, InvokeCallback callback, long millis) throws RemotingException {
        // A node that has just stopped leading would pass its reads on to the leader.
        if (!RaftMessages.isKnown(request) || !isAllowed.test(to, request)) {
            throw new RemotingException("the request is not sent");
        }
        // Answers to entries must keep their order. JRaft reads the journal for the next ones, or writes a new term.
        Executor executor = request instanceof AppendEntriesRequest
                ? ordered.computeIfAbsent(to.peer(), peer -> new OrderedThread("claviger-raft-answers"))
                : callback.executor();
        long last = lastEntry(request);
        CompletableFuture<byte[]> result = new CompletableFuture<>();
        byte[] form = RaftMessages.encode(staleMembers.toSend(to, request), disk.get());
        InvokeCallback watched = watches.computeIfAbsent(to.peer(), peer -> new ReplicationWatch(System::nanoTime))
                .sent(request, callback);
        result.thenApply(answer -> note(to, last, answer)).whenCompleteAsync(watched::complete, executor);
        try {
            port.call(to, form, Math.max(millis, LEAST_MILLIS), result);
        } catch (RejectedExecutionException closed) {
            throw new RemotingException(closed);
        }
    }

    /** Returns the index of the last entry that a member has if it accepts a request. */
    private static long lastEntry(Message request) {
        if (request instanceof AppendEntriesRequest entries) {
            return entries.getPrevLogIndex() + entries.getEntriesCount();
        }
        return request instanceof InstallSnapshotRequest snapshot
                ? snapshot.getMeta().getLastIncludedIndex()
                : 0;
    }

    private Message note(Member from, long last, byte[] form) {
        Message answer = RaftMessages.decode(form);
        boolean isStored = (answer instanceof AppendEntriesResponse entries && entries.getSuccess())
                || (answer instanceof InstallSnapshotResponse snapshot && snapshot.getSuccess());
        contacts.answered(from.peer(), isStored ? last : 0, RaftMessages.disk(form));
        return answer;
    }
}

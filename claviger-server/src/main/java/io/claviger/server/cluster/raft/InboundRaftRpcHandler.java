package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.storage.FileService;
import com.google.protobuf.Message;
import io.claviger.server.cluster.port.PeerTransport;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Dispatches the Raft calls of other members to JRaft, and limits those that wait for the disk. Called on the event loop,
 * which never calls JRaft: its lock is held while a vote is written. */
final class InboundRaftRpcHandler implements PeerTransport.RpcReceiver {
    /** With this many bytes of entries that wait for the disk, further entries are refused: 8 MiB. */
    static final long MAX_WAITING_BYTES = 8 << 20;

    /** With this many entries and heartbeats that wait for JRaft's lock, further ones are refused. */
    static final int MAX_ORDERED_CALLS = 256;

    /** How many other calls may run. Each has a thread, because it may wait for the disk. */
    static final int MAX_SLOW_CALLS = 32;

    private static final Logger log = LoggerFactory.getLogger(InboundRaftRpcHandler.class);

    private final Supplier<RaftServerService> node;
    private final PeerContactTracker contacts;
    private final ElectionTimeoutPolicy timeout;
    private final Supplier<DiskState> disk;
    private final Executor orderedExecutor;
    private final Executor slowExecutor;
    private final Semaphore orderedCalls = new Semaphore(MAX_ORDERED_CALLS);
    private final AtomicLong waitingBytes = new AtomicLong();
    private final Semaphore slowCalls = new Semaphore(MAX_SLOW_CALLS);

    InboundRaftRpcHandler(
            Supplier<RaftServerService> node,
            PeerContactTracker contacts,
            ElectionTimeoutPolicy timeout,
            Supplier<DiskState> disk,
            Executor orderedExecutor,
            Executor slowExecutor) {
        this.node = node;
        this.contacts = contacts;
        this.timeout = timeout;
        this.disk = disk;
        this.orderedExecutor = orderedExecutor;
        this.slowExecutor = slowExecutor;
    }

    @Override
    public void receive(String peer, byte[] encoded, Consumer<byte[]> response) {
        Message request = RaftMessageCodec.decode(encoded);
        contacts.recordRequest(peer);
        if (request instanceof GetFileRequest part) {
            contacts.recordDownloadOffset(peer, part.getOffset());
        }
        if (request instanceof AppendEntriesRequest entries) {
            contacts.committed(entries.getCommittedIndex());
            long bytes = entries.getData().size();
            boolean isBusy = waitingBytes.getAndAdd(bytes) > MAX_WAITING_BYTES && bytes > 0;
            RpcRequestClosure done = closure(request, response.andThen(sent -> waitingBytes.addAndGet(-bytes)));
            if (isBusy || !orderedCalls.tryAcquire()) {
                refuse(done);
                timeout.ledBy(peer);
            } else {
                orderedExecutor.execute(() -> {
                    handle(request, done);
                    timeout.ledBy(peer);
                    orderedCalls.release();
                });
            }
        } else if (slowCalls.tryAcquire()) {
            slowExecutor.execute(() -> {
                handle(request, closure(request, response));
                slowCalls.release();
            });
        } else {
            refuse(closure(request, response));
        }
    }

    @Override
    public void disconnected(String peer) {
        // After its last call, which would make it the leader again.
        orderedExecutor.execute(() -> timeout.disconnected(peer));
    }

    private static void refuse(RpcRequestClosure done) {
        done.run(new Status(RaftError.EBUSY, "too many calls wait for the disk"));
    }

    private void handle(Message request, RpcRequestClosure done) {
        try {
            Message immediateResponse = dispatch(node.get(), request, done);
            if (immediateResponse != null) {
                done.sendResponse(immediateResponse);
            }
        } catch (RuntimeException failed) {
            // JRaft throws while it shuts down.
            log.debug("A call of another node failed", failed);
            done.run(new Status(RaftError.EINTERNAL, "%s", failed));
        }
    }

    /** Returns the response, or null if JRaft sends it later. */
    private static @Nullable Message dispatch(RaftServerService node, Message request, RpcRequestClosure done) {
        if (request instanceof AppendEntriesRequest entries) {
            return append(node, entries, done);
        } else if (request instanceof RequestVoteRequest vote) {
            return vote.getPreVote() ? node.handlePreVoteRequest(vote) : node.handleRequestVoteRequest(vote);
        } else if (request instanceof TimeoutNowRequest timeoutNow) {
            return node.handleTimeoutNowRequest(timeoutNow, done);
        } else if (request instanceof InstallSnapshotRequest snapshot) {
            return node.handleInstallSnapshot(snapshot, done);
        }
        return FileService.getInstance().handleGetFile((GetFileRequest) request, done);
    }

    private static @Nullable Message append(RaftServerService node, AppendEntriesRequest call, RpcRequestClosure done) {
        Message response = node.handleAppendEntriesRequest(call, done);
        // A refusal names the last entry only if the request came from a current leader.
        if (response instanceof AppendEntriesResponse refusal
                && !refusal.getSuccess()
                && refusal.hasLastLogIndex()
                && node instanceof Node raft) {
            long applied = raft.getLastAppliedLogIndex();
            if (call.getPrevLogIndex() < applied) {
                return node.handleAppendEntriesRequest(AppliedEntryTrimmer.trim(call, applied), done);
            }
        }
        return response;
    }

    private RpcRequestClosure closure(Message request, Consumer<byte[]> response) {
        ResponseContext context =
                new ResponseContext(message -> response.accept(RaftMessageCodec.encode(message, disk.get())));
        return new RpcRequestClosure(context, RaftMessageCodec.emptyResponseTo(request));
    }

    private record ResponseContext(Consumer<Message> response) implements RpcContext {
        @Override
        public void sendResponse(Object message) {
            response.accept((Message) message);
        }

        @Override
        public Connection getConnection() {
            throw new UnsupportedOperationException("only the processors of JRaft's own servers need it");
        }

        @Override
        public String getRemoteAddress() {
            return "";
        }
    }
}

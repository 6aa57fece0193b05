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

/** Passes the calls of members to JRaft, and limits those that wait for the disk. Called on the event loop,
 * which never calls JRaft: its lock is held while a vote is written. */
final class IncomingCalls implements PeerTransport.RpcReceiver {
    /** With this many bytes of entries that wait for the disk, further entries are refused: 8 MiB. */
    static final long MAX_WAITING_BYTES = 8 << 20;

    /** With this many entries and heartbeats that wait for JRaft's lock, further ones are refused. */
    static final int MAX_ORDERED_CALLS = 256;

    /** How many other calls may run. Each has a thread, because it may wait for the disk. */
    static final int MAX_SLOW_CALLS = 32;

    private static final Logger log = LoggerFactory.getLogger(IncomingCalls.class);

    private final Supplier<RaftServerService> node;
    private final Contacts contacts;
    private final ElectionTimeout timeout;
    private final Supplier<DiskState> disk;
    private final Executor ordered;
    private final Executor slow;
    private final Semaphore orderedCalls = new Semaphore(MAX_ORDERED_CALLS);
    private final AtomicLong waitingBytes = new AtomicLong();
    private final Semaphore slowCalls = new Semaphore(MAX_SLOW_CALLS);

    IncomingCalls(
            Supplier<RaftServerService> node,
            Contacts contacts,
            ElectionTimeout timeout,
            Supplier<DiskState> disk,
            Executor ordered,
            Executor slow) {
        this.node = node;
        this.contacts = contacts;
        this.timeout = timeout;
        this.disk = disk;
        this.ordered = ordered;
        this.slow = slow;
    }

    @Override
    public void receive(String peer, byte[] form, Consumer<byte[]> answer) {
        Message request = RaftMessages.decode(form);
        contacts.calledBy(peer);
        if (request instanceof GetFileRequest part) {
            contacts.copying(peer, part.getOffset());
        }
        if (request instanceof AppendEntriesRequest entries) {
            contacts.committed(entries.getCommittedIndex());
            long bytes = entries.getData().size();
            boolean isBusy = waitingBytes.getAndAdd(bytes) > MAX_WAITING_BYTES && bytes > 0;
            RpcRequestClosure done = closure(request, answer.andThen(sent -> waitingBytes.addAndGet(-bytes)));
            if (isBusy || !orderedCalls.tryAcquire()) {
                refuse(done);
                timeout.ledBy(peer);
            } else {
                ordered.execute(() -> {
                    handle(request, done);
                    timeout.ledBy(peer);
                    orderedCalls.release();
                });
            }
        } else if (slowCalls.tryAcquire()) {
            slow.execute(() -> {
                handle(request, closure(request, answer));
                slowCalls.release();
            });
        } else {
            refuse(closure(request, answer));
        }
    }

    @Override
    public void disconnected(String peer) {
        // After its last call, which would make it the leader again.
        ordered.execute(() -> timeout.disconnected(peer));
    }

    private static void refuse(RpcRequestClosure done) {
        done.run(new Status(RaftError.EBUSY, "too many calls wait for the disk"));
    }

    private void handle(Message request, RpcRequestClosure done) {
        try {
            Message now = dispatch(node.get(), request, done);
            if (now != null) {
                done.sendResponse(now);
            }
        } catch (RuntimeException failed) {
            // JRaft throws while it shuts down.
            log.debug("A call of another node failed", failed);
            done.run(new Status(RaftError.EINTERNAL, "%s", failed));
        }
    }

    /** Returns the answer, or null if JRaft gives it later. */
    private static @Nullable Message dispatch(RaftServerService node, Message request, RpcRequestClosure done) {
        if (request instanceof AppendEntriesRequest entries) {
            return append(node, entries, done);
        } else if (request instanceof RequestVoteRequest vote) {
            return vote.getPreVote() ? node.handlePreVoteRequest(vote) : node.handleRequestVoteRequest(vote);
        } else if (request instanceof TimeoutNowRequest takeOver) {
            return node.handleTimeoutNowRequest(takeOver, done);
        } else if (request instanceof InstallSnapshotRequest snapshot) {
            return node.handleInstallSnapshot(snapshot, done);
        }
        return FileService.getInstance().handleGetFile((GetFileRequest) request, done);
    }

    private static @Nullable Message append(RaftServerService node, AppendEntriesRequest call, RpcRequestClosure done) {
        Message answer = node.handleAppendEntriesRequest(call, done);
        // Only the refusal of a current leader names the last entry.
        if (answer instanceof AppendEntriesResponse refusal
                && !refusal.getSuccess()
                && refusal.hasLastLogIndex()
                && node instanceof Node raft) {
            long applied = raft.getLastAppliedLogIndex();
            if (call.getPrevLogIndex() < applied) {
                return node.handleAppendEntriesRequest(AppliedEntries.without(call, applied), done);
            }
        }
        return answer;
    }

    private RpcRequestClosure closure(Message request, Consumer<byte[]> answer) {
        Caller caller = new Caller(message -> answer.accept(RaftMessages.encode(message, disk.get())));
        return new RpcRequestClosure(caller, RaftMessages.answerTo(request));
    }

    private record Caller(Consumer<Message> answer) implements RpcContext {
        @Override
        public void sendResponse(Object response) {
            answer.accept((Message) response);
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

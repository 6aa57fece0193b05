package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerTransport;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The members of the group. Readers get a copy, because JRaft's own list waits for the disk. Thread-safe.
 *
 * <p>The log keeps the address with which a member joined. Messages can be sent to another one.
 */
final class MemberList {
    private final RaftNode node;
    private final PeerTransport port;
    private volatile List<Member> joined = List.of();
    private volatile @Nullable PendingChange change;

    /** A change that is under way. */
    record PendingChange(List<Member> former, CompletableFuture<Status> done) {
        /** See {@link MemberList#settled}. JRaft keeps the former members while a new one catches up. */
        CompletionStage<Boolean> settled(List<Member> members) {
            return members.equals(former) ? CompletableFuture.completedFuture(true) : done.thenApply(Status::isOk);
        }
    }

    MemberList(RaftNode node, PeerTransport port) {
        this.node = node;
        this.port = port;
    }

    /** Updates the copy. <b>Blocks</b> while a vote is written. */
    void update() {
        synchronized (node) {
            joined = node.members();
        }
    }

    /** Returns the members with the addresses in the log. */
    List<Member> joined() {
        return joined;
    }

    /** Returns the members with the addresses to which their messages are sent. */
    List<Member> current() {
        return joined.stream().map(port::routed).toList();
    }

    /** Returns a member as the log names it, or would name it. */
    Member named(Member member) {
        return joined.stream()
                .filter(known -> known.peer().equals(member.peer()))
                .findFirst()
                .orElse(member);
    }

    boolean contains(Member member) {
        return joined.stream().anyMatch(known -> known.peer().equals(member.peer()));
    }

    /**
     * Makes one attempt in JRaft to replace the members. {@link MemberChangeCoordinator} calls this, when no change is
     * under way.
     */
    CompletableFuture<Status> change(List<Member> members) {
        members.forEach(port::redirect);
        Configuration next = new Configuration(
                members.stream().map(this::named).map(PeerRpcFactory::peer).toList());
        CompletableFuture<Status> done = new CompletableFuture<>();
        change = new PendingChange(joined, done);
        node.get().changePeers(next, done::complete);
        return done.whenComplete((status, failure) -> change = null);
    }

    boolean isChanging() {
        return change != null;
    }

    /**
     * Completes with true when the quorum that has just confirmed a read is known to be enough. During a change, JRaft
     * queries only the new members, though the former ones could have elected another leader.
     */
    CompletionStage<Boolean> settled() {
        PendingChange current = change;
        return current == null ? CompletableFuture.completedFuture(true) : current.settled(node.members());
    }
}

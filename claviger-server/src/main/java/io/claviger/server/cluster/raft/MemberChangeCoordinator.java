package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;
import io.claviger.server.cluster.port.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates a change of members in JRaft, so that the change is checked first and always terminates. Thread-safe.
 *
 * <p>JRaft first sends the data to each new node. Nothing is in the log yet, so the change can be aborted. Then it
 * appends an entry with the former and the new members, which needs a quorum of both (joint consensus), and one with
 * the new members alone. From the first of these entries on, the change cannot be undone, and a new leader completes
 * it.
 */
public final class MemberChangeCoordinator {
    /** How long a member that works may take to acknowledge an entry. */
    private static final long ACK_TIMEOUT_MILLIS = 5_000;

    private static final long ACK_POLL_MILLIS = 10;
    private static final long POLL_MILLIS = 100;
    private static final long NO_OP_INTERVAL_NANOS = 2_000_000_000L;

    static final String UNCOMMITTED = "the change is in the log, but no majority has confirmed it yet. It continues"
            + " when the nodes and their disks work again. See claviger cluster status";
    static final String DEPOSED = "the leader has changed, so the change may or may not have been made."
            + " See claviger cluster status, and repeat the command if needed";

    private final String self;
    private final RaftNode node;
    private final MemberList list;
    private final PeerContactTracker contacts;
    private final LongSupplier ownStored;
    private volatile @Nullable MemberChangeHandle running;

    /** {@code ownStored} returns the index of the last entry on this node's disk. */
    MemberChangeCoordinator(
            String self, RaftNode node, MemberList list, PeerContactTracker contacts, LongSupplier ownStored) {
        this.self = self;
        this.node = node;
        this.list = list;
        this.contacts = contacts;
        this.ownStored = ownStored;
    }

    /**
     * Replaces the members. <b>Blocks</b> until the new members have the data, or the change is aborted.
     *
     * @param former the members that the caller has seen
     * @throws UnfinishedMemberChangeException if the change may still take effect
     * @throws IOException with the reason, if the members are unchanged
     */
    public synchronized void replace(List<Member> former, List<Member> members, MemberChangeHandle handle)
            throws IOException {
        list.update();
        if (!list.current().equals(former)) {
            throw new IOException("the members have changed meanwhile. Try again");
        }
        if (list.isChanging()) {
            throw new IOException("an earlier change still waits for a majority. See claviger cluster status");
        }
        List<Member> added =
                members.stream().filter(member -> !list.contains(member)).toList();
        running = handle;
        try {
            requireQuorum(members, added, handle);
            change(members, added, handle);
            // The administrator may stop another node next.
            awaitAcknowledged(working -> added.stream().allMatch(working));
        } catch (IllegalStateException closing) {
            throw UnfinishedMemberChangeException.deposed(closing);
        } finally {
            running = null;
            list.update();
        }
    }

    /** Only a new entry shows who works: a node may have died a moment ago, and heartbeats do not need a disk. */
    private void requireQuorum(List<Member> members, List<Member> added, MemberChangeHandle handle) throws IOException {
        CompletableFuture<?> written = handle.appendNoOp();
        if (!isDone(written, ACK_TIMEOUT_MILLIS) || written.isCompletedExceptionally()) {
            throw new IOException(
                    "the cluster confirms no write now. Nothing was changed. See claviger cluster status");
        }
        Function<Predicate<Member>, Optional<String>> refusal =
                working -> MemberChangeQuorumCheck.refusal(members, working.or(added::contains), contacts, self);
        Optional<String> refused = refusal.apply(
                awaitAcknowledged(working -> refusal.apply(working).isEmpty()));
        if (refused.isPresent()) {
            throw new IOException(refused.get());
        }
    }

    /** Waits some seconds at most until enough members have all present entries. Returns which members have them. */
    private Predicate<Member> awaitAcknowledged(Predicate<Predicate<Member>> isEnough) throws IOException {
        long last = node.get().getLastLogIndex();
        long begun = System.nanoTime();
        Predicate<Member> working = member -> {
            PeerContactTracker.LastContact contact = contacts.of(member.peer());
            return member.peer().equals(self)
                    ? ownStored.getAsLong() >= last
                    : contact.matchIndex() >= last && contact.receivedNanos() - begun > 0;
        };
        while (!isEnough.test(working)
                && System.nanoTime() - begun < TimeUnit.MILLISECONDS.toNanos(ACK_TIMEOUT_MILLIS)) {
            pause(ACK_POLL_MILLIS);
        }
        return working;
    }

    private void change(List<Member> members, List<Member> added, MemberChangeHandle handle) throws IOException {
        ChangeMonitor monitor = new ChangeMonitor(added, handle);
        while (handle.stopReason().isEmpty()) {
            monitor.observe();
            CompletableFuture<Status> done = list.change(members);
            while (!isDone(done, POLL_MILLIS)) {
                monitor.observe();
            }
            Status status = done.join();
            if (status.isOk()) {
                return;
            }
            // JRaft gives up if a new member is silent for one election timeout. A new leader is busy for a moment.
            if (status.getRaftError() != RaftError.ECATCHUP && status.getRaftError() != RaftError.EBUSY) {
                throw UnfinishedMemberChangeException.deposed(null);
            }
            pause(POLL_MILLIS);
        }
        throw new IOException(handle.stopReason().orElseThrow() + ". The members are unchanged");
    }

    /** Monitors one change, and keeps it from waiting for ever. */
    private final class ChangeMonitor {
        private final Map<Member, NewMemberCatchUpTracker> added = new LinkedHashMap<>();
        private final MemberChangeHandle handle;
        private long lastNoOpNanos;
        private long caughtUpNanos;

        ChangeMonitor(List<Member> members, MemberChangeHandle handle) {
            this.handle = handle;
            members.forEach(
                    member -> added.put(member, new NewMemberCatchUpTracker(member, contacts, handle::nanoTime)));
            lastNoOpNanos = handle.nanoTime();
            caughtUpNanos = lastNoOpNanos;
        }

        void observe() throws IOException {
            long now = handle.nanoTime();
            if (added.keySet().stream().allMatch(list::contains)) {
                if (now - caughtUpNanos > TimeUnit.SECONDS.toNanos(NewMemberCatchUpTracker.STALL_TIMEOUT_SECONDS)) {
                    throw UnfinishedMemberChangeException.uncommitted();
                }
                return;
            }
            caughtUpNanos = now;
            long last = node.get().getLastLogIndex();
            List<MemberChangeHandle.JoiningNode> joining = new ArrayList<>();
            added.forEach((member, catchUp) -> {
                catchUp.observe(last);
                // JRaft reads this once in each election timeout.
                node.get().getOptions().setCatchupMargin(catchUp.margin());
                catchUp.problem().ifPresent(problem -> handle.stop("node " + member.node() + " " + problem));
                joining.add(new MemberChangeHandle.JoiningNode(member, catchUp.text()));
            });
            handle.report(List.copyOf(joining));
            if (now - lastNoOpNanos > NO_OP_INTERVAL_NANOS) {
                // JRaft checks a new member only when the member acknowledges entries, and can miss the last time.
                lastNoOpNanos = now;
                var unused = handle.appendNoOp();
            }
        }
    }

    private static void pause(long millis) throws IOException {
        isDone(new CompletableFuture<>(), millis);
    }

    private static boolean isDone(CompletableFuture<?> future, long millis) throws IOException {
        try {
            future.get(millis, TimeUnit.MILLISECONDS);
            return true;
        } catch (ExecutionException | TimeoutException notOk) {
            return future.isDone();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            throw UnfinishedMemberChangeException.deposed(closing);
        }
    }

    /** Stops the change that is under way, if there is one. JRaft transfers no leadership during a change. */
    void stopChange(String reason) {
        MemberChangeHandle current = running;
        if (current != null) {
            current.stop(reason);
        }
    }

    /**
     * Returns whether calls to a node are held back, because its change was stopped. JRaft has no method that cancels a
     * change, but drops it when the new node is silent. If the change has reached the log first, the calls continue.
     */
    boolean isMuted(Member to) {
        MemberChangeHandle current = running;
        return current != null
                && current.stopReason().isPresent()
                && !list.contains(to)
                && current.joining().stream()
                        .anyMatch(each -> each.node().peer().equals(to.peer()));
    }
}

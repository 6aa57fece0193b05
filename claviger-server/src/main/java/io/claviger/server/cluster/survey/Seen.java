package io.claviger.server.cluster.survey;

import io.claviger.ServerAddress;
import io.claviger.server.cluster.raft.RaftLogGauges;
import java.util.Optional;

/**
 * The facts about one node.
 *
 * @param peer its id as a member; empty if that is unknown
 * @param reply the last answer from its address
 * @param link present for the other members while this node leads
 */
record Seen(String name, ServerAddress address, String peer, Reply reply, Optional<RaftLogGauges.ReplicationStatus> link) {
    /**
     * The answer from an address.
     *
     * @param report empty if none came
     * @param standing see {@link NodeReport#standing}
     * @param silence why no answer came, beginning with the address
     * @param isStillLinked whether the calls of Raft, which have an older connection, go on although the queries fail
     */
    record Reply(Optional<NodeReport> report, NodeState standing, String silence, boolean isStillLinked) {
        static Reply of(NodeReport report, NodeState standing) {
            return new Reply(Optional.of(report), standing, "", false);
        }

        static Reply none(String silence, boolean isStillLinked) {
            return new Reply(Optional.empty(), NodeState.SILENT, silence, isStillLinked);
        }
    }

    /** Returns the name of another node that answers at this member's address. */
    Optional<String> occupant() {
        return reply.report.map(report -> report.card().node()).filter(other -> !peer.isEmpty() && !other.equals(name));
    }

    /** Returns the answer of this node; empty if it has given none. */
    Optional<NodeReport> report() {
        return occupant().isPresent() ? Optional.empty() : reply.report;
    }

    Optional<NodeReport.Details> details() {
        return report().flatMap(NodeReport::details);
    }

    /** Returns the index of the last entry on its disk, if that is known. */
    Optional<Long> stored() {
        return link.map(RaftLogGauges.ReplicationStatus::matchIndex).or(() -> details().map(NodeReport.Details::stored));
    }

    boolean diskHangs() {
        return link.map(RaftLogGauges.ReplicationStatus::diskHangs)
                .or(() -> details().map(NodeReport.Details::diskHangs))
                .orElse(false);
    }

    /** A node before 0.3.0 no longer reports a full disk when its reserve is used up, but the leader remembers it. */
    boolean isDiskFull() {
        return report().filter(report -> report.vitals().diskFull()
                        || link.filter(RaftLogGauges.ReplicationStatus::diskFull).isPresent())
                .isPresent();
    }

    /** Returns whether its writes wait for space, because even the reserve is used up. */
    boolean waitsForSpace() {
        return diskHangs() && isDiskFull();
    }

    Optional<String> obstacle() {
        return details().map(NodeReport.Details::obstacle).filter(text -> !text.isEmpty());
    }
}

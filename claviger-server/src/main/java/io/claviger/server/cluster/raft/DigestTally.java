package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import io.claviger.wire.Response;
import io.claviger.wire.Response.NodeDigest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The digests of all members after the same entry, and what follows from them.
 *
 * <p>The leader's digest counts no more than any other. If the digests differ, the nodes outside the majority are named, or
 * all nodes if no digest has a majority. This does not say which side is damaged.
 *
 * @param answers one for each member
 */
record DigestTally(long index, List<Answer> answers) {
    /**
     * The answer of a member.
     *
     * @param digest empty if it has none
     * @param reason why it has none
     */
    record Answer(Member member, String digest, String reason) {}

    private long sharing(Answer answer) {
        return answer.digest.isEmpty()
                ? 0
                : answers.stream()
                        .filter(other -> other.digest.equals(answer.digest))
                        .count();
    }

    private boolean isOfMajority(Answer answer) {
        return 2 * sharing(answer) > answers.size();
    }

    private boolean differs(Answer answer) {
        return !answer.digest.isEmpty()
                && !isOfMajority(answer)
                && answers.stream().anyMatch(other -> !other.digest.isEmpty() && !other.digest.equals(answer.digest));
    }

    /** Returns whether all members have the same digest. */
    boolean isAllEqual() {
        return answers.stream().allMatch(answer -> sharing(answer) == answers.size());
    }

    /**
     * Returns the ids of the members with an alarm. An alarm ends only when its node agrees with a majority, or is no
     * longer a member.
     */
    Set<String> alarmsAfter(Set<String> before) {
        return answers.stream()
                .filter(answer -> differs(answer) || (before.contains(answer.member.peer()) && !isOfMajority(answer)))
                .map(answer -> answer.member.peer())
                .collect(Collectors.toCollection(HashSet::new));
    }

    Response.Comparison response(long sequence) {
        return new Response.Comparison(
                sequence, index, answers.stream().map(this::row).toList(), "");
    }

    private NodeDigest row(Answer answer) {
        String node = answer.member.node();
        if (differs(answer)) {
            return new NodeDigest(node, NodeDigest.DIFFERENT, answer.digest, "");
        }
        if (sharing(answer) > 1) {
            return new NodeDigest(node, NodeDigest.EQUAL, answer.digest, "");
        }
        String reason = answer.digest.isEmpty() ? answer.reason : "no other node has a digest";
        return new NodeDigest(node, NodeDigest.UNKNOWN, answer.digest, reason);
    }
}

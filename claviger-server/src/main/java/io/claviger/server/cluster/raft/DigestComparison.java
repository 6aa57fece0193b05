package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import io.claviger.wire.Response;
import io.claviger.wire.Response.NodeDigest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares the state digests of all members after the same entry.
 *
 * <p>The leader's digest counts no more than any other. If the digests differ, the nodes outside the majority are named, or
 * all nodes if no digest has a majority. This does not show which side is damaged.
 *
 * @param digests one for each member
 */
record DigestComparison(long index, List<MemberDigest> digests) {
    /**
     * The digest that a member has reported.
     *
     * @param digest empty if it has none
     * @param reason why it has none
     */
    record MemberDigest(Member member, String digest, String reason) {}

    private long countEqual(MemberDigest memberDigest) {
        return memberDigest.digest.isEmpty()
                ? 0
                : digests.stream()
                        .filter(other -> other.digest.equals(memberDigest.digest))
                        .count();
    }

    private boolean agreesWithMajority(MemberDigest memberDigest) {
        return 2 * countEqual(memberDigest) > digests.size();
    }

    private boolean differs(MemberDigest memberDigest) {
        return !memberDigest.digest.isEmpty()
                && !agreesWithMajority(memberDigest)
                && digests.stream()
                        .anyMatch(other -> !other.digest.isEmpty() && !other.digest.equals(memberDigest.digest));
    }

    /** Returns whether all members have the same digest. */
    boolean isAllEqual() {
        return digests.stream().allMatch(memberDigest -> countEqual(memberDigest) == digests.size());
    }

    /**
     * Returns the ids of the members with an alarm. An alarm ends only when its node agrees with a majority, or is no
     * longer a member.
     */
    Set<String> alarmsAfter(Set<String> before) {
        return digests.stream()
                .filter(memberDigest -> differs(memberDigest)
                        || (before.contains(memberDigest.member.peer()) && !agreesWithMajority(memberDigest)))
                .map(memberDigest -> memberDigest.member.peer())
                .collect(Collectors.toCollection(HashSet::new));
    }

    Response.Comparison response(long sequence) {
        return new Response.Comparison(
                sequence, index, digests.stream().map(this::row).toList(), "");
    }

    private NodeDigest row(MemberDigest memberDigest) {
        String node = memberDigest.member.node();
        if (differs(memberDigest)) {
            return new NodeDigest(node, NodeDigest.DIFFERENT, memberDigest.digest, "");
        }
        if (countEqual(memberDigest) > 1) {
            return new NodeDigest(node, NodeDigest.EQUAL, memberDigest.digest, "");
        }
        String reason = memberDigest.digest.isEmpty() ? memberDigest.reason : "no other node has a digest";
        return new NodeDigest(node, NodeDigest.UNKNOWN, memberDigest.digest, reason);
    }
}

package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Decides whether the members after a change would have a quorum of working nodes. */
final class MemberChangeQuorumCheck {
    private MemberChangeQuorumCheck() {}

    /**
     * Returns why the change is refused; empty if it is not.
     *
     * @param members the members after the change
     * @param works whether a member has just acknowledged an entry, or has to before the change takes effect
     * @param self the id of the leader
     */
    static Optional<String> refusal(
            List<Member> members, Predicate<Member> works, PeerContactTracker contacts, String self) {
        List<Member> missing = members.stream().filter(works.negate()).toList();
        int needed = members.size() / 2 + 1;
        int working = members.size() - missing.size();
        if (working >= needed) {
            return Optional.empty();
        }
        String causes = missing.stream()
                .map(member -> "node " + member.node() + " "
                        + (member.peer().equals(self) ? "has a slow disk" : cause(member, contacts)))
                .sorted()
                .collect(Collectors.joining(", "));
        return Optional.of("the cluster would lose its majority: it would need " + needed + " of " + members.size()
                + " nodes, but only " + working + " of them would work (" + causes
                + "). Nothing was changed. First repair, replace or remove the nodes that do not work");
    }

    private static String cause(Member member, PeerContactTracker contacts) {
        if (!contacts.isResponsive(member.peer())) {
            return "does not answer";
        }
        return switch (contacts.diskFault(member.peer())) {
            case READY -> "lags behind";
            case FULL -> "has a full disk";
            case HANGING -> "has a hanging disk";
        };
    }
}

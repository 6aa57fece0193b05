package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQueryDispatcher;
import java.util.List;

/** Provides the addresses of the members, and the means to query them. */
public interface MemberNetwork {
    /** Returns the members with the addresses in the log. */
    List<Member> joinedMembers();

    /** Returns the members with the addresses to which their messages are sent. */
    List<Member> members();

    /** Sends the messages for a member to its address from now on. */
    void redirect(Member moved);

    /** Returns the dispatcher of the queries between this node and the others. */
    PeerQueryDispatcher queries();
}

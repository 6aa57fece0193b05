package io.claviger.server.cluster.raft;

import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import java.io.IOException;
import java.util.List;

/** The members, and the connections to them. */
public interface MemberNetwork {
    /** Returns the members with the addresses in the log. */
    List<Member> joinedMembers();

    /** Returns the members with the addresses to which their messages are sent. */
    List<Member> members();

    /** Sends the messages for a member to its address from now on. */
    void redirect(Member moved);

    /** Asks the node at an address. <b>Blocks.</b> */
    String ask(ServerAddress node, String question, int seconds) throws IOException;
}

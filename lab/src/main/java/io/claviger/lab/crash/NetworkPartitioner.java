package io.claviger.lab.crash;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Cuts the network between the nodes of a cluster on one machine. All nodes have the address 127.0.0.1, so each runs with
 * a group id of its own, and the firewall distinguishes them by it. {@code lab/crash} starts this program in a network
 * namespace, so the rules concern nothing else on the machine.
 */
final class NetworkPartitioner {
    private static final int FIRST_GROUP_ID = 60_001;

    /** The direction in which packets are lost. */
    enum CutDirection {
        /** Nothing that the node sends arrives. */
        SENDING,
        /** The others do not reach the port of the node. */
        RECEIVING,
        BOTH
    }

    private NetworkPartitioner() {}

    /** Returns the command that starts a program as this node. */
    static List<String> startOf(Node node) {
        return List.of("setpriv", "--regid", groupId(node), "--clear-groups");
    }

    private static String groupId(Node node) {
        return Integer.toString(FIRST_GROUP_ID + node.index());
    }

    /** Cuts a node off from the other nodes. Clients still reach it. */
    static void cut(Node node, List<Node> members, CutDirection cut) throws IOException, InterruptedException {
        if (cut != CutDirection.RECEIVING) {
            String all = members.stream()
                    .map(member -> Integer.toString(member.peerPort()))
                    .collect(Collectors.joining(","));
            drop("-m", "owner", "--gid-owner", groupId(node), "-m", "multiport", "--ports", all);
        }
        if (cut != CutDirection.SENDING) {
            String port = Integer.toString(node.peerPort());
            drop("-m", "owner", "!", "--gid-owner", groupId(node), "--dport", port);
        }
    }

    /** Repairs the network. */
    static void repair() throws IOException, InterruptedException {
        run(List.of("iptables", "-F", "OUTPUT"));
    }

    private static void drop(String... condition) throws IOException, InterruptedException {
        List<String> rule = new ArrayList<>(List.of("iptables", "-A", "OUTPUT", "-p", "tcp"));
        rule.addAll(List.of(condition));
        rule.addAll(List.of("-j", "DROP"));
        run(rule);
    }

    private static void run(List<String> command) throws IOException, InterruptedException {
        int status = new ProcessBuilder(command).inheritIO().start().waitFor();
        if (status != 0) {
            throw new IOException(String.join(" ", command) + " ended with status " + status);
        }
    }
}

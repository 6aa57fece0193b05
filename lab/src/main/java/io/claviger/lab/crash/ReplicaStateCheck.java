package io.claviger.lab.crash;

import io.claviger.client.RemoteAdmin;
import io.claviger.client.StateComparison;
import io.claviger.client.StateComparison.Verdict;
import java.io.IOException;
import java.util.function.Consumer;

/** Checks that the nodes of a cluster have the same state. */
final class ReplicaStateCheck {
    private static final String ALARM = "The states of the nodes differ";

    private ReplicaStateCheck() {}

    /** Compares the digests of all members, as soon as each has caught up. */
    static void compare(ClusterUnderTest cluster, Consumer<String> violations)
            throws IOException, InterruptedException {
        StateComparison found = cluster.retrier().get("a digest of each node", () -> {
            StateComparison next = cluster.callAsAdmin(RemoteAdmin::compareStates);
            if (next.verdict() == Verdict.UNKNOWN) {
                throw new IOException(next.toString());
            }
            return next;
        });
        if (found.verdict() == Verdict.DIFFERENT) {
            violations.accept("S12: the digests differ: " + found);
        }
        // The leader's own comparisons can find a difference that a download has hidden since.
        for (Node node : cluster.all()) {
            node.logged(ALARM).stream()
                    .findFirst()
                    .ifPresent(line -> violations.accept("S12: " + node + " has logged: " + line));
        }
    }
}

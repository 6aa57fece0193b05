package io.claviger.lab.crash;

import java.io.IOException;
import java.util.function.Consumer;

/** Checks that the nodes of a cluster have found no difference between their states. */
final class NodeStates {
    private static final String ALARM = "The states of the nodes differ";

    private NodeStates() {}

    /** Reads the result of the comparisons that the leader makes after snapshots, elections and starts. */
    static void compare(CrashServer cluster, Consumer<String> violations) throws IOException {
        for (Node node : cluster.all()) {
            node.logged(ALARM).stream()
                    .findFirst()
                    .ifPresent(line -> violations.accept("S12: " + node + " has logged: " + line));
        }
    }
}

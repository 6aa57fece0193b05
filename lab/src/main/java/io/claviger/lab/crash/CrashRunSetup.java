package io.claviger.lab.crash;

import io.claviger.lab.NameValueArguments;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The environment that {@code lab/crash} has prepared for a run.
 *
 * @param program the launcher under test
 * @param nodes the size of the cluster; 1 = a single server
 * @param hasSmallDisks whether each node has a small file system at {@code disk-NAME} in the folder
 * @param hasOwnNetwork whether this program runs in a network namespace, and may change its firewall
 * @param timeLibrary libfaketime; empty = the wall clock cannot be moved
 * @param diskLibrary the compiled {@code lab/faulty-disk.c}; empty = disks cannot be slow or fail
 */
record CrashRunSetup(
        Path program,
        Path folder,
        int nodes,
        boolean hasSmallDisks,
        boolean hasOwnNetwork,
        Optional<Path> timeLibrary,
        Optional<Path> diskLibrary) {
    static final String USAGE =
            "program=FILE folder=DIR [nodes=1] [disks=0] [network=0] [faketime=FILE] [faultydisk=FILE]";

    static final int MAX_NODES = 7;

    static CrashRunSetup of(NameValueArguments given) {
        return new CrashRunSetup(
                Path.of(given.text("program")),
                Path.of(given.text("folder")),
                (int) given.number("nodes", 1, 1, MAX_NODES),
                given.number("disks", 0, 0, 1) == 1,
                given.number("network", 0, 0, 1) == 1,
                path(given, "faketime"),
                path(given, "faultydisk"));
    }

    /** Reads an optional path. */
    static Optional<Path> path(NameValueArguments given, String name) {
        return Optional.of(given.text(name, "")).filter(text -> !text.isEmpty()).map(Path::of);
    }

    boolean isCluster() {
        return nodes > 1;
    }
}

package io.claviger.wire;

import java.util.Arrays;
import java.util.Locale;

/** A resource of a server that is full. Protocols carry its {@link #word()}, so that later versions can add others. */
public enum ResourceShortage {
    /** The disk of the data directory; in a cluster, that of the leader or of a node which the quorum needs. */
    DISK("The server's disk is full: new locks and records are refused. Free some space."
            + " In a cluster, `claviger cluster status` shows the nodes with the state `disk full`."),
    /** The memory for clients. */
    MEMORY(
            "The server's memory is full: new locks and sessions are refused. Release some, or raise the heap with -Xmx."),
    /** The part of the memory that records may use. */
    RECORDS("The server's memory for records is full: new records are refused. Delete some."),
    /** The share of the memory that one address may use. Other addresses are served. */
    SHARE(
            "One host or identity has used up its share of the server's memory: its new locks, sessions or records are refused."
                    + " Find it with `claviger sessions` or `claviger history`, or raise the heap with -Xmx.");

    private final String message;

    ResourceShortage(String message) {
        this.message = message;
    }

    /** Returns the name for programs, such as {@code disk}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns whether the requests of all hosts are refused. */
    public boolean affectsAllHosts() {
        return this != SHARE;
    }

    /** Returns the effect and the remedy, for people. */
    public String message() {
        return message;
    }

    /** Returns the message for a word, even for that of a later version. */
    public static String messageOf(String word) {
        return Arrays.stream(values())
                .filter(known -> known.word().equals(word))
                .findFirst()
                .map(ResourceShortage::message)
                .orElse("The server's resource '" + word + "' is full.");
    }
}

package io.claviger.lab;

import java.util.List;

/**
 * The options of a {@link MortalHolder}.
 *
 * @param leaseMillis the lease, renewed by the client; 0 = none
 */
public record HolderOptions(String at, String name, long leaseMillis) {

    static final String USAGE = "MortalHolder at=URI name=N [lease=0 (ms, 0 = none)]";

    /**
     * Reads the arguments.
     *
     * @throws IllegalArgumentException if an argument is unknown, missing or invalid
     */
    static HolderOptions parse(String... args) {
        NameValueArguments given = new NameValueArguments(args);
        HolderOptions options =
                new HolderOptions(given.text("at"), given.text("name"), given.number("lease", 0, 0, 3_600_000));
        given.finish();
        return options;
    }

    /** Returns the arguments that {@link #parse} reads. */
    String[] args() {
        return new String[] {"at=" + at, "name=" + name, "lease=" + leaseMillis};
    }

    /** Returns the command that starts a {@link MortalHolder} with these options. */
    public List<String> command() {
        return Load.command(MortalHolder.class, args());
    }
}

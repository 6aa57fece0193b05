package io.claviger.server.limits;

/** Creates small backlogs for the tests of other packages. */
public final class Backlogs {
    private Backlogs() {}

    public static Backlog limitedTo(long bytes) {
        return new Backlog(bytes);
    }
}

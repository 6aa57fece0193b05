package io.claviger.mysql;

/** When the tasks of a client {@linkplain SharedRun share statements}. */
enum Sharing {
    OFF(Integer.MAX_VALUE),

    /** Fewer than four tasks would not save a statement. The client does not open if the shared statements are refused. */
    WHEN_BUSY(4),

    /** The default. Like {@link #WHEN_BUSY}, but the client tries the shared statements only when it is busy, and can do without them. */
    IF_POSSIBLE(4),

    /** Even a single task uses the shared statements, so that tests reach them. Users cannot select this. */
    ALWAYS(1);

    private final int minTasks;

    Sharing(int minTasks) {
        this.minTasks = minTasks;
    }

    /** Returns the size of the smallest group. */
    int minTasks() {
        return minTasks;
    }
}

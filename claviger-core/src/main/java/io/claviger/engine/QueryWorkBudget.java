package io.claviger.engine;

/**
 * The work that one step of a query may still do, measured as the memory of the elements that it reads. So long names
 * count more.
 */
final class QueryWorkBudget {
    private long bytes;

    QueryWorkBudget(long bytes) {
        this.bytes = bytes;
    }

    void spend(long used) {
        bytes -= used;
    }

    boolean isLeft() {
        return bytes > 0;
    }
}

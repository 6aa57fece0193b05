package io.claviger.once;

/**
 * An {@linkplain Once#again extra run} was refused, because the previous period has succeeded and the current one has no
 * run yet. It could mean either of them, and as the current one it would take the place of the scheduler's start (SPEC
 * O23).
 */
public final class AmbiguousExtraRunException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final String previousKey;

    AmbiguousExtraRunException(String name, String previousKey, String key) {
        super(Once.describe(name, previousKey) + " has succeeded, and '" + key + "' has no run yet. To repeat the"
                + " first, call once(name, \"" + previousKey + "\").again(). To make the second now, in place of the"
                + " scheduler's start, leave out again()");
        this.previousKey = previousKey;
    }

    /** Returns the key of the period that has succeeded. */
    public String previousKey() {
        return previousKey;
    }
}

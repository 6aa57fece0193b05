package io.claviger.engine;

/**
 * The names that a watch follows.
 *
 * @param watchesLocks whether they are names of locks, and not keys of records
 * @param isPrefix whether all names that start with {@code name} are meant
 */
public record WatchSelection(boolean watchesLocks, String name, boolean isPrefix) {
    /** Returns whether the name is within the limits. Only a prefix may be empty. */
    public boolean isValid() {
        return (isPrefix || !name.isEmpty())
                && EngineLimits.isWellFormed(
                        name, watchesLocks ? EngineLimits.MAX_NAME_LENGTH : EngineLimits.MAX_RECORD_KEY_LENGTH);
    }

    boolean contains(String other) {
        return isPrefix ? other.startsWith(name) : other.equals(name);
    }
}

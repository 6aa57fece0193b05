package io.claviger.engine;

/**
 * The names that a watch follows.
 *
 * @param ofLocks whether they are names of locks, and not keys of records
 * @param isPrefix whether all names that start with {@code name} are meant
 */
public record Selection(boolean ofLocks, String name, boolean isPrefix) {
    /** Returns whether the name is within the limits. Only a prefix may be empty. */
    public boolean isValid() {
        return (isPrefix || !name.isEmpty())
                && Limits.isWellFormed(name, ofLocks ? Limits.MAX_NAME_LENGTH : Limits.MAX_RECORD_KEY_LENGTH);
    }

    boolean contains(String other) {
        return isPrefix ? other.startsWith(name) : other.equals(name);
    }
}

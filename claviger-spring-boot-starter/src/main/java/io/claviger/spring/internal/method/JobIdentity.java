package io.claviger.spring.internal.method;

import java.util.Optional;

/**
 * The settings that select the records of a run-once method. Methods with equal identities can suppress each other.
 *
 * @param name the name of the lock, with its expressions
 * @param key the {@linkplain LockNameTemplate#pattern pattern} of the keys; empty if the calendar gives them
 */
public record JobIdentity(String name, Optional<String> key) {
    /** Returns whether the calendar gives the keys. */
    public boolean isPeriodic() {
        return key.isEmpty();
    }
}

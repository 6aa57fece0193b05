package io.claviger.spring.internal.method;

import java.util.Optional;

/**
 * The settings that select the runs of a job. Methods with equal identities can suppress each other.
 *
 * @param name the {@linkplain LockNameTemplate#pattern pattern} of the name of the lock
 * @param key the pattern of the keys; empty if a schedule decides
 */
public record JobIdentity(String name, Optional<String> key) {
    /** Returns whether a schedule decides which run is due. */
    public boolean isPeriodic() {
        return key.isEmpty();
    }
}

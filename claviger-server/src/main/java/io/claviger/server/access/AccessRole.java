package io.claviger.server.access;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** A kind of permission that an identity has for a name. */
public enum AccessRole {
    /** Acquire, renew, release, hand off and adopt locks, and see these locks. */
    LOCK,
    /** See locks, records and their history. */
    READ,
    /** {@link #READ}, and put and delete records. */
    WRITE,
    /** All roles, and revoke the locks of others. */
    ADMIN;

    /** Returns the role with this word, in any case; empty if there is none. */
    public static Optional<AccessRole> of(String word) {
        return Arrays.stream(values())
                .filter(role -> role.word().equals(word.toLowerCase(Locale.ROOT)))
                .findAny();
    }

    /** Returns the role as the access file and messages write it, such as {@code lock}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns whether this role allows everything that the other role allows. */
    public boolean includes(AccessRole other) {
        return this == other || this == ADMIN || (this == WRITE && other == READ);
    }
}

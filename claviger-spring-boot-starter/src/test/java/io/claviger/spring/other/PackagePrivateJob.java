package io.claviger.spring.other;

import io.claviger.CurrentLeases;
import io.claviger.spring.Locked;

/** A superclass for a bean in another package. */
public class PackagePrivateJob {
    @Locked("a")
    boolean work() {
        return !CurrentLeases.get().isEmpty();
    }

    public static boolean isLockedIn(PackagePrivateJob bean) {
        return bean.work();
    }
}

package io.claviger.cli.process;

import java.io.File;
import java.util.Objects;

/** Locates the installed distribution that this program runs from. */
public final class InstallLocation {
    private InstallLocation() {}

    /** Returns the directory of the jars. Without the launcher, that is any directory. */
    public static File lib() {
        String path = System.getProperty("java.class.path");
        int end = path.indexOf(File.pathSeparatorChar);
        return new File(Objects.requireNonNullElse(new File(end < 0 ? path : path.substring(0, end)).getParent(), "."));
    }
}

package io.claviger.cli.output;

import java.util.logging.LogManager;

/**
 * Disables the logs of libraries, so that the terminal shows only the messages of the command. Errors in libraries
 * still arrive as exceptions.
 */
public final class LibraryLogSilencer {
    /**
     * The system property with which slf4j selects its provider at the first logger. Without it, slf4j would load the
     * server's logging, which takes time.
     */
    private static final String PROVIDER = "slf4j.provider";

    private static final String NONE = "org.slf4j.helpers.NOP_FallbackServiceProvider";

    /** The system property that keeps slf4j from printing which provider it loads. */
    private static final String VERBOSITY = "slf4j.internal.verbosity";

    private LibraryLogSilencer() {}

    /** Disables logs. Call this method before a library creates its first logger; later it has less effect. */
    public static void install() {
        LogManager.getLogManager().reset();
        // Only the launcher sets this property. If the command runs inside another program, that program may need its
        // logs.
        if (System.getProperty(ProgramName.PROPERTY) != null) {
            System.setProperty(VERBOSITY, "ERROR");
            System.setProperty(PROVIDER, NONE);
        }
    }
}

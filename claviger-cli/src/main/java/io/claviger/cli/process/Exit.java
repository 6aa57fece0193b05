package io.claviger.cli.process;

/**
 * Ends the JVM of a program.
 *
 * <p>{@link System#exit} opens every jar in search of a logger. That is a quarter of the time of a short
 * command. So the launcher lets clients halt, which runs no shutdown hooks. Clients need their hooks only after a
 * signal.
 */
public final class Exit {
    /** The launcher sets this property, unless the user has added an agent or a profiler. */
    private static final String HALTS = "claviger.halts";

    private Exit() {}

    /** Ends the JVM with an exit status. Does not return. */
    public static void with(int status) {
        QueuedPrinter.STANDARD_ERROR.close();
        if (Boolean.getBoolean(HALTS)) {
            System.out.flush();
            System.err.flush();
            Supervisor.current().ifPresent(Supervisor::stopReading);
            Runtime.getRuntime().halt(status);
        }
        System.exit(status);
    }
}

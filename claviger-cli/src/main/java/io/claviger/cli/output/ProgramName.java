package io.claviger.cli.output;

/** The name that this program was started by. */
public final class ProgramName {
    /**
     * The system property with the name that the launcher was called by. An unknown or missing name selects
     * {@code claviger}.
     */
    public static final String PROPERTY = "claviger.name";

    private ProgramName() {}
}

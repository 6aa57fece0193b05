package io.claviger.cli.options;

/** Thrown if an option or an argument is wrong. The message is part of one line, see {@link UsageErrors}. */
public final class BadOptionException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String option;

    public BadOptionException(String problem) {
        this("", problem);
    }

    /** @param option the name of the wrong option; {@link UsageErrors} adds it and the source of the value */
    public BadOptionException(String option, String problem) {
        super(problem, null, false, false);
        this.option = option;
    }

    /** Returns the name of the wrong option; empty if the message is complete without it. */
    public String option() {
        return option;
    }
}

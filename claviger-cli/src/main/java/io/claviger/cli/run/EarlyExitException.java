package io.claviger.cli.run;

/** Ends a command early, with an exit status. The reason has already been printed. */
final class EarlyExitException extends Exception {
    private static final long serialVersionUID = 1L;

    private final int status;

    EarlyExitException(int status) {
        super("ends with " + status, null, false, false);
        this.status = status;
    }

    int status() {
        return status;
    }
}

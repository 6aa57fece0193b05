package io.claviger.ldlm;

/** Thrown if the server gave no response. A retry may help. */
public final class LdlmUnavailableException extends LdlmException {
    private static final long serialVersionUID = 1L;

    private final boolean perhapsDone;

    /** Whether the request took effect. */
    enum Outcome {
        NOT_DONE,
        PERHAPS_DONE
    }

    /** Creates an exception whose message names the server and the reason. */
    LdlmUnavailableException(Outcome outcome, String message) {
        super(NO_CODE, message);
        this.perhapsDone = outcome == Outcome.PERHAPS_DONE;
    }

    /**
     * Returns whether the request had been sent, so that it may have taken effect although its response was lost.
     * Otherwise it had no effect.
     */
    public boolean isPerhapsDone() {
        return perhapsDone;
    }
}

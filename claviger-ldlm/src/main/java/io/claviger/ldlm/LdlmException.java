package io.claviger.ldlm;

/**
 * The superclass of all exceptions that are specific to {@link LdlmClient}. If a server's error code has no exception
 * class of its own, this class is thrown itself; see the message.
 */
public class LdlmException extends RuntimeException {
    /** The code of an exception that is not a response of the server. */
    public static final int NO_CODE = -1;

    private static final long serialVersionUID = 1L;

    private final int code;

    /** Creates an exception with an error code of LDLM, or {@link #NO_CODE}. */
    public LdlmException(int code, String message) {
        super(message);
        this.code = code;
    }

    /**
     * Returns the error code of the server's response, 0 if the server sent an error without a code, or {@link #NO_CODE}.
     */
    public final int code() {
        return code;
    }
}

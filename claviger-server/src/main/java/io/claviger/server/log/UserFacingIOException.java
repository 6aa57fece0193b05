package io.claviger.server.log;

import java.io.IOException;

/**
 * Thrown if a server cannot use its data directory or its membership in a cluster, for a reason that Claviger has
 * recognized. The message names the subject and the cause, so users get it unchanged. The messages of other
 * {@link IOException}s need a context.
 */
public final class UserFacingIOException extends IOException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a complete message. */
    public UserFacingIOException(String message) {
        super(message);
    }

    /** Creates an exception with a complete message, and the failure that it explains. */
    public UserFacingIOException(String message, Throwable cause) {
        super(message, cause);
    }
}

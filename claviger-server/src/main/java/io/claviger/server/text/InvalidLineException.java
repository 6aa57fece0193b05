package io.claviger.server.text;

/**
 * Thrown if a request is not valid. The message is the reason for the client. The exception has no stack trace, because
 * it is a regular response and not an error of the server.
 */
final class InvalidLineException extends Exception {
    private static final long serialVersionUID = 1;

    InvalidLineException(String reason) {
        super(reason, null, false, false);
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}

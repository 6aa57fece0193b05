package io.claviger.cli.ldlm;

/** Thrown if the command line of {@code ldlm-lock} is wrong. The message describes the problem. */
final class LdlmLockUsageException extends Exception {
    private static final long serialVersionUID = 1;

    LdlmLockUsageException(String message) {
        super(message, null, false, false);
    }
}

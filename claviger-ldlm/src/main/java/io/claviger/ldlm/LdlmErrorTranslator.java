package io.claviger.ldlm;

import io.claviger.protocol.ldlm.Error;

/** Translates the error codes of LDLM into exceptions. */
final class LdlmErrorTranslator {
    private static final String NOT_RENEWED = "lock does not exist or invalid key";

    private LdlmErrorTranslator() {}

    /** Returns the exception for an error; an unknown code gives a plain {@link LdlmException}. */
    static LdlmException of(Error error) {
        String message = error.getMessage();
        return switch (error.getCodeValue()) {
            case LockDoesNotExistException.CODE -> new LockDoesNotExistException(message);
            case InvalidLockKeyException.CODE -> new InvalidLockKeyException(message);
            case LockWaitTimeoutException.CODE -> new LockWaitTimeoutException(message);
            case NotLockedException.CODE -> new NotLockedException(message);
            case LockDoesNotExistOrInvalidKeyException.CODE -> new LockDoesNotExistOrInvalidKeyException(message);
            case LockSizeMismatchException.CODE -> new LockSizeMismatchException(message);
            case InvalidLockSizeException.CODE -> new InvalidLockSizeException(message);
            default -> new LdlmException(error.getCodeValue(), message);
        };
    }

    /** Returns the exception for an error in the response to a renewal. */
    static LdlmException ofRenewal(Error error) {
        // Servers from version 1.1 on send this text with code 0 instead of code 5.
        return error.getCodeValue() == 0 && error.getMessage().equals(NOT_RENEWED)
                ? new LockDoesNotExistOrInvalidKeyException(NOT_RENEWED)
                : of(error);
    }

    /** Returns whether the error indicates that the lock is not held under the key. */
    static boolean isNotHeld(LdlmException failure) {
        return failure instanceof LockDoesNotExistException
                || failure instanceof InvalidLockKeyException
                || failure instanceof NotLockedException;
    }
}

package io.claviger;

/** The base class of the exceptions of this API. Each subclass indicates whether the operation took effect. */
public abstract class ClavigerException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ClavigerException(String message) {
        super(message);
    }
}

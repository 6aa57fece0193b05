package io.claviger.internal;

/** The reason why a URL opens no client. {@link Reasons} attaches it to the {@link IllegalArgumentException}. */
public enum UrlFailure {
    /** No backend on the class path has the scheme of the URL. */
    UNKNOWN_SCHEME
}

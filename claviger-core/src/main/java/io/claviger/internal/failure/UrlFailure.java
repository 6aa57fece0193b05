package io.claviger.internal.failure;

/**
 * The reason why no client can be opened for a URL. {@link Reasons} attaches it to the {@link
 * IllegalArgumentException}.
 */
public enum UrlFailure {
    /** No backend on the class path has the scheme of the URL. */
    UNKNOWN_SCHEME
}

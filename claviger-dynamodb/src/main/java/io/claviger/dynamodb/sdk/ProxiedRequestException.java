package io.claviger.dynamodb.sdk;

import java.io.IOException;
import java.util.Optional;

/** A failure of a request that was sent through a proxy. The message names the proxy and its setting. */
public final class ProxiedRequestException extends IOException {
    private static final long serialVersionUID = 1L;

    /**
     * @param proxy the name of the proxy as a message names it
     * @param host the host that the request was meant for
     */
    public ProxiedRequestException(String proxy, String host, Throwable cause) {
        super("through " + proxy + "; to connect directly, add " + host + " to NO_PROXY", cause);
    }

    /** Finds such an exception among a failure and its causes. */
    static Optional<Throwable> in(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ProxiedRequestException) {
                return Optional.of(cause);
            }
        }
        return Optional.empty();
    }
}

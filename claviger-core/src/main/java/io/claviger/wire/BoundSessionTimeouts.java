package io.claviger.wire;

import java.time.Duration;

/**
 * The timeouts that protect a grant without a lease in a session that is bound to a connection (S18). A frozen server
 * closes no connection. So the holder probes the server, and gives up before the next server ends the grant.
 */
public final class BoundSessionTimeouts {
    /** How often a holder checks that its server still responds: every 2 s. */
    public static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);

    /**
     * How long a holder relies on its grant after it sent the last acknowledged request: 13 s. A pause of 10 s fits
     * into it.
     */
    public static final Duration SILENCE_LIMIT = Duration.ofSeconds(13);

    /**
     * How long a server keeps the grant after a restart or a failover: 20 s. This leaves a holder more than 5 s after
     * {@link #SILENCE_LIMIT} to stop its job.
     */
    public static final Duration KEPT_AFTER_TAKEOVER = Duration.ofSeconds(20);

    private BoundSessionTimeouts() {}
}

package io.claviger.backend;

import java.util.concurrent.CompletionStage;

/**
 * A lease whose backend releases the grant by itself some time after the validity has ended, or a grant that its backend
 * frees by ending the session.
 *
 * <p>Internal; may change in any release.
 */
public interface DelayableRelease {
    /**
     * Makes that release wait for a guarded write, which it would otherwise overtake at the end of an outage. The
     * holder still learns of the loss, and the grant can still expire.
     */
    void delayReleaseAfterLoss(CompletionStage<?> write);
}

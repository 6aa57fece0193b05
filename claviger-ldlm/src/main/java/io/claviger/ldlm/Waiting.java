package io.claviger.ldlm;

import io.claviger.backend.UserCallbacks;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Blocks until a future completes. */
final class Waiting {
    /** How long an interrupted thread still waits for a request that should not be cancelled. */
    private static final long INTERRUPTED_SECONDS = 2;

    private Waiting() {}

    /** Waits for a lock. An interrupt cancels the request. */
    static <L extends LdlmLock> L interruptibly(CompletableFuture<L> asked) throws InterruptedException {
        try {
            return UserCallbacks.get(asked);
        } catch (InterruptedException interrupted) {
            if (!asked.cancel(true)) {
                asked.thenAccept(LdlmLock::abandon);
            }
            throw interrupted;
        } catch (ExecutionException failed) {
            throw thrown(failed);
        }
    }

    /**
     * Waits for a request that was already sent. After an interrupt the wait is short, since the server may be down for
     * hours.
     */
    static <T> T seenThrough(CompletableFuture<T> sent) {
        try {
            return UserCallbacks.get(sent);
        } catch (InterruptedException interrupted) {
            return seenThroughInterrupted(sent);
        } catch (ExecutionException failed) {
            throw thrown(failed);
        }
    }

    private static <T> T seenThroughInterrupted(CompletableFuture<T> sent) {
        try {
            return sent.get(INTERRUPTED_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw thrown(failed);
        } catch (InterruptedException | TimeoutException impatient) {
            throw new LdlmUnavailableException(
                    LdlmUnavailableException.Outcome.PERHAPS_DONE,
                    "interrupted before the server answered; it goes on in the background");
        } finally {
            Thread.currentThread().interrupt();
        }
    }

    private static RuntimeException thrown(ExecutionException failed) {
        return LdlmLocks.unwrapped(failed.getCause() == null ? failed : failed.getCause());
    }
}

package io.claviger.ldlm;

import io.claviger.backend.UserCallbacks;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Blocks until a future completes. */
final class FutureAwaiter {
    /** How long an interrupted thread still waits for a request that should not be cancelled. */
    private static final long INTERRUPT_GRACE_SECONDS = 2;

    private FutureAwaiter() {}

    /** Waits for a lock. An interrupt cancels the request. */
    static <L extends LdlmLock> L awaitLock(CompletableFuture<L> request) throws InterruptedException {
        try {
            return UserCallbacks.get(request);
        } catch (InterruptedException interrupted) {
            if (!request.cancel(true)) {
                request.thenAccept(LdlmLock::abandon);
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
    static <T> T awaitSent(CompletableFuture<T> sent) {
        try {
            return UserCallbacks.get(sent);
        } catch (InterruptedException interrupted) {
            return awaitAfterInterrupt(sent);
        } catch (ExecutionException failed) {
            throw thrown(failed);
        }
    }

    private static <T> T awaitAfterInterrupt(CompletableFuture<T> sent) {
        try {
            return sent.get(INTERRUPT_GRACE_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw thrown(failed);
        } catch (InterruptedException | TimeoutException timedOut) {
            throw new LdlmUnavailableException(
                    LdlmUnavailableException.Outcome.PERHAPS_DONE,
                    "interrupted before the server answered; it goes on in the background");
        } finally {
            Thread.currentThread().interrupt();
        }
    }

    private static RuntimeException thrown(ExecutionException failed) {
        return LdlmLockOperations.unwrapped(failed.getCause() == null ? failed : failed.getCause());
    }
}

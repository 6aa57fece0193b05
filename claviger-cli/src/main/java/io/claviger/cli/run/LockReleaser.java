package io.claviger.cli.run;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.MultiLease;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Releases the locks of {@code run} and {@code hold} within a time limit, and reports what was not confirmed. */
final class LockReleaser {
    /** After this time, the locks are left to the end of the session. */
    private static final Duration RELEASE_LIMIT = Duration.ofSeconds(5);

    /** The limit for a release on a table, which has no session. It may be slow, and waits for guarded writes. */
    private static final Duration TABLE_RELEASE_LIMIT = Duration.ofSeconds(30);

    private final Duration limit;
    private final Consumer<String> reporter;

    LockReleaser(ConnectionSettings connection, Consumer<String> reporter) {
        this.limit = connection.backend().isTable() ? TABLE_RELEASE_LIMIT : RELEASE_LIMIT;
        this.reporter = reporter;
    }

    /**
     * Releases all the locks, in the reverse order of their grants.
     *
     * <p><b>Blocks</b> until the releases are confirmed: 5 s at most, or 30 s on a table.
     *
     * @param doing the activity that the locks were held for, as a message names it
     * @return false if a lock was lost before its release
     */
    boolean release(MultiLease leases, String doing) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        boolean held = true;
        List<Lease> all = leases.leases();
        for (int i = all.size() - 1; i >= 0; i--) {
            Lease lease = all.get(i);
            CompletableFuture<Void> released = lease.releaseAsync();
            try {
                released.get(Math.max(0, end - System.nanoTime()), TimeUnit.NANOSECONDS);
            } catch (ExecutionException e) {
                if (e.getCause() instanceof LeaseLostException lost) {
                    held = false;
                    reporter.accept(
                            RunLoopEvent.LockLost.of(lease, lost.reason()).message() + " before " + doing + " ended");
                } else {
                    unconfirmed(
                            lease.name(),
                            String.valueOf(
                                    e.getCause() == null ? e : e.getCause().getMessage()));
                }
            } catch (TimeoutException e) {
                unconfirmed(lease.name(), "no response within " + Durations.format(limit));
            }
        }
        return held;
    }

    private void unconfirmed(String name, String problem) {
        reporter.accept("WARNING: the release of '" + TerminalText.of(name) + "' was not confirmed: "
                + TerminalText.of(problem));
    }

    /** Releases locks that nothing has used, at once, even if they have a minimum time. */
    void releaseUnused(MultiLease leases) throws InterruptedException {
        releaseWithTimeout(leases::closeUnused);
    }

    /**
     * Releases locks whose loss was reported. If an administrator revoked a lock, the release confirms that nothing
     * runs under it any more.
     */
    void releaseLost(MultiLease leases) throws InterruptedException {
        releaseWithTimeout(leases::close);
    }

    private static void releaseWithTimeout(Runnable close) throws InterruptedException {
        try {
            CompletableFuture.runAsync(close).get(RELEASE_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            // The end of the session or of the minimum time will free the locks.
        }
    }
}

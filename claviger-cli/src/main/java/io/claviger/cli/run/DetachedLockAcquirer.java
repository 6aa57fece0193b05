package io.claviger.cli.run;

import io.claviger.ClavigerException;
import io.claviger.DeadlockException;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.process.Signals;
import io.claviger.client.DetachedLockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.internal.failure.Reasons;
import io.claviger.internal.text.Durations;
import io.claviger.spi.AcquireRequest;
import io.claviger.wire.Response.Detached;
import io.claviger.wire.Response.Detached.Stage;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Waits for the lock of {@code claviger acquire}, and withdraws the request unless the command succeeds. */
final class DetachedLockAcquirer {
    /** After this time without a grant, the holder of the lock is shown. */
    private static final Duration SILENT_WAIT = Duration.ofSeconds(1);

    private final LockSelection selection;
    private final ConnectionSettings connection;
    private final RemoteConfig server;
    private final CliContext context;
    private final Consumer<String> reporter;

    /** Guarded by this. */
    private Signals.@Nullable Kind signal;

    /** @param reporter prints a line for the user */
    DetachedLockAcquirer(
            LockSelection selection,
            ConnectionSettings connection,
            RemoteConfig server,
            CliContext context,
            Consumer<String> reporter) {
        this.selection = selection;
        this.connection = connection;
        this.server = server;
        this.context = context;
        this.reporter = reporter;
    }

    /**
     * Takes the lock, and returns its token. <b>Blocks</b> until then. A signal ends the wait, and a second one ends the
     * withdrawal.
     *
     * @param check runs after the grant, and throws a {@link BadOptionException} if the lock must not stay
     * @throws EarlyExitException if the lock is not held
     */
    long acquire(DetachedLockClient client, OwnerKey id, AcquireRequest request, Runnable check)
            throws EarlyExitException {
        Thread waiter = Thread.currentThread();
        context.signals().accept(kind -> interrupt(waiter, kind));
        Detached last;
        try {
            last = await(client, id, request);
            if (last.stage() == Stage.HELD) {
                check.run();
            }
        } catch (ClavigerException failed) {
            endIfSignalled(id);
            int status = report(failed);
            withdraw(id);
            throw new EarlyExitException(status);
        } catch (BadOptionException unusable) {
            endIfSignalled(id);
            withdraw(id);
            throw unusable;
        }
        endIfSignalled(id);
        if (last.stage() == Stage.HELD) {
            return last.token();
        }
        if (last.stage() != Stage.BUSY) {
            withdraw(id);
        }
        reporter.accept(
                last.stage() == Stage.BUSY || last.stage() == Stage.QUEUED
                        ? NotGrantedMessage.line(selection, connection, context.clientFactory(), null)
                        : "the request for " + selection.quoted()
                                + " was released or lost before this command ended. Run it again");
        throw new EarlyExitException(ExitCodes.NOT_GRANTED);
    }

    /** Repeats the request until it is granted, has ended, or is still queued at the limit. */
    private Detached await(DetachedLockClient client, OwnerKey id, AcquireRequest request) {
        long start = System.nanoTime();
        Duration limit = selection.waitLimit().orElse(Durations.MAX_DURATION);
        Duration wait = limit.compareTo(SILENT_WAIT) < 0 ? limit : SILENT_WAIT;
        for (boolean isFirst = true; ; isFirst = false) {
            Detached response = client.acquire(id, request, wait);
            Duration left = limit.minusNanos(System.nanoTime() - start);
            wait = left.isNegative() ? Duration.ZERO : left;
            boolean goesOn = response.stage() == Stage.READY || (response.stage() == Stage.QUEUED && !wait.isZero());
            if (!goesOn || Thread.currentThread().isInterrupted()) {
                return response;
            }
            if (isFirst && response.stage() == Stage.QUEUED) {
                WaitAudience.explanation(selection, connection, context, null).ifPresent(reporter);
            }
        }
    }

    /** Prints a failure, and returns its exit status. */
    private int report(ClavigerException failure) {
        reporter.accept(TerminalText.of(String.valueOf(failure.getMessage())) + selection.hintFor(failure, false));
        boolean isByEngine = failure instanceof DeadlockException
                || Stream.of(Rejection.values()).anyMatch(reason -> Reasons.has(failure, reason));
        return isByEngine ? ExitCodes.NOT_GRANTED : ExitCodes.NO_SERVER;
    }

    private synchronized void interrupt(Thread waiter, Signals.Kind kind) {
        signal = kind;
        waiter.interrupt();
    }

    /** Returns the signal that has arrived, and clears its interrupt. */
    private synchronized Optional<Signals.Kind> takeSignal() {
        var unused = Thread.interrupted();
        return Optional.ofNullable(signal);
    }

    private void endIfSignalled(OwnerKey id) throws EarlyExitException {
        Optional<Signals.Kind> received = takeSignal();
        if (received.isPresent()) {
            withdraw(id);
            throw new EarlyExitException(received.get().status());
        }
    }

    /** Uses a new connection, because the request may still wait on the first one. */
    private void withdraw(OwnerKey id) {
        try (DetachedLockClient client = DetachedLockClient.connect(server)) {
            client.releaseUnused(id);
        } catch (ClavigerException failed) {
            reporter.accept("WARNING: the request was not withdrawn, and may hold " + selection.quoted()
                    + " until its lease ends. To end it earlier, run claviger release with its handle");
        }
    }
}

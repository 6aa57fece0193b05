package io.claviger.cli.run;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.MultiLease;
import io.claviger.MultiLock;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.process.Signals;
import io.claviger.client.CommandExit;
import io.claviger.internal.ConnectFailure;
import io.claviger.internal.Durations;
import io.claviger.internal.PauseWait;
import io.claviger.once.JobStart;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Takes and releases the locks for {@code run} and {@code hold}. Signals and losses of locks arrive in one queue. The
 * methods must be called by a single thread.
 */
final class LockAcquirer implements AutoCloseable {
    /** Limit for a withdrawal or a release. After it, the locks are left to the end of the session. */
    private static final Duration RELEASE_LIMIT = Duration.ofSeconds(5);

    /** The limit for a release on a table, which has no session. It may be slow, and waits for guarded writes. */
    private static final Duration TABLE_RELEASE_LIMIT = Duration.ofSeconds(30);

    private static final Duration PAUSE_RETRY = Duration.ofMillis(500);

    /** After this time with a connection but without a grant, the wait may be explained. */
    private static final Duration SILENT_WAIT = Duration.ofSeconds(1);

    private static final Duration CONNECT_POLL = Duration.ofMillis(100);

    /**
     * The number of requests before the command gives up. After a short stall, the second request succeeds. Repeated
     * losses have a permanent cause.
     */
    private static final int MAX_REQUESTS = 3;

    private final LockSelection selection;
    private final ConnectionSettings connection;
    private final CliContext context;
    private final Consumer<String> reporter;
    private final BlockingQueue<RunLoopEvent> events = new LinkedBlockingQueue<>();
    private volatile @Nullable LockClient client;

    /** Leases that were granted, but that nothing has used yet. */
    private volatile @Nullable MultiLease unused;

    /** The message of the last request, if it failed in a way that allows another. */
    private Optional<String> uncertain = Optional.empty();

    /** Whether that failure allows another request only in an outage. */
    private boolean unreachable;

    private volatile Predicate<Throwable> retriesInPause = failure -> false;

    /** @param reporter prints a line for the user */
    LockAcquirer(
            LockSelection selection, ConnectionSettings connection, CliContext context, Consumer<String> reporter) {
        this.selection = selection;
        this.connection = connection;
        this.context = context;
        this.reporter = reporter;
    }

    /** Checks leases that were just granted. */
    interface LeaseCheck {
        /** Returns whether the leases are valid for long enough. <b>May block</b> for a renewal. */
        boolean isEnough(MultiLease leases) throws EarlyExitException, InterruptedException;
    }

    /** Lets a single try wait for the end of MySQL's pause, unless a person has started it and can repeat it. */
    void outlastPause() {
        PauseWait pause = new PauseWait();
        retriesInPause = failure -> pause.retriesAfter(failure) && !Terminal.isInteractive();
    }

    /** Returns the client that has granted the locks. */
    LockClient client() {
        return Objects.requireNonNull(client);
    }

    /** Returns whether the locks are in a DynamoDB table. */
    boolean isOnTable() {
        return connection.backend().isTable();
    }

    /** Returns the queue in which all events arrive. */
    BlockingQueue<RunLoopEvent> events() {
        return events;
    }

    /**
     * Connects and takes all the locks. If a lease is lost meanwhile or ends too soon, releases all of them and
     * retries. The wait limit stays the same. This happens if the server or this host stood still for a while. A
     * scheduled start also retries during an outage.
     *
     * <p><b>Blocks</b> until the locks are held. A signal withdraws the request.
     *
     * @throws EarlyExitException if the locks are not held; nothing is left behind
     * @throws BadOptionException if an option turned out to be wrong
     */
    MultiLease acquire(LeaseCheck check) throws EarlyExitException, InterruptedException {
        context.signals().accept(kind -> events.add(new RunLoopEvent.SignalReceived(kind)));
        long start = System.nanoTime();
        int problems = 0;
        Duration retried = Duration.ZERO;
        for (int requests = 1; ; requests++) {
            Duration elapsed = Duration.ofNanos(requests == 1 ? 0 : System.nanoTime() - start);
            Optional<MultiLease> leases = request(selection.waitLeft(elapsed, retried));
            if (leases.isPresent() && check.isEnough(leases.get())) {
                return leases.get();
            }
            releaseUnused();
            if (backOffInOutage()) {
                retried = Duration.ofNanos(System.nanoTime() - start);
                continue;
            }
            String problem = isOnTable()
                    ? uncertain.map(TerminalText::of).orElse("the table did not respond in time")
                    : "the server did not respond in time";
            if (++problems == MAX_REQUESTS) {
                reporter.accept(problem + ", " + MAX_REQUESTS + " times in a row. Giving up");
                throw new EarlyExitException(ExitCodes.LOST);
            }
            reporter.accept(problem + ". Asking for " + selection.quoted() + " again");
        }
    }

    /** Returns whether {@link #acquire} retries after a failure of its check, because an outage may have caused it. */
    boolean retriesAfter(Throwable failure) {
        boolean retries =
                selection.job().filter(job -> job.start().outlasts(failure)).isPresent();
        if (retries) {
            uncertain = Optional.ofNullable(failure.getMessage());
            unreachable = failure instanceof UnavailableException;
        }
        return retries;
    }

    /** Returns false if the start outlasts no outage, or its time for one has passed. It prints nothing before that, since cron mails all output. */
    private boolean backOffInOutage() throws EarlyExitException, InterruptedException {
        Optional<Duration> pause =
                selection.job().flatMap(job -> job.start().nextRetry()).map(JobStart.Retry::backoff);
        if (pause.isEmpty() && !unreachable) {
            return false;
        }
        if (pause.isEmpty()) {
            reporter.accept("not started, because an outage has lasted for " + Durations.format(JobStart.MAX_OUTAGE)
                    + " or until the job's next time: "
                    + TerminalText.of(uncertain.orElse("no response came in time")));
            throw new EarlyExitException(ExitCodes.NO_SERVER);
        }
        if (events.poll(pause.get().toMillis(), TimeUnit.MILLISECONDS)
                instanceof RunLoopEvent.SignalReceived signalled) {
            throw new EarlyExitException(signalled.signal().status());
        }
        return true;
    }

    /**
     * Returns the leases. Returns empty if a lock was lost before all were held, or if it is unknown whether they were
     * granted.
     */
    private Optional<MultiLease> request(Optional<Duration> limit) throws EarlyExitException, InterruptedException {
        uncertain = Optional.empty();
        unreachable = false;
        Thread requester = new Thread(() -> connectAndAcquire(limit), "acquire");
        requester.setDaemon(true);
        requester.start();
        RunLoopEvent event = null;
        for (boolean connected = false; event == null && !connected; ) {
            connected = client != null;
            event = events.poll((connected ? SILENT_WAIT : CONNECT_POLL).toMillis(), TimeUnit.MILLISECONDS);
        }
        if (event == null) {
            AtomicBoolean waits = new AtomicBoolean(true);
            if (!selection.skips() && !limit.equals(Optional.of(Duration.ZERO))) {
                explainWait(waits);
            }
            event = events.take();
            waits.set(false);
        }
        if (event instanceof RunLoopEvent.SignalReceived signalled) {
            requester.interrupt();
            if (client != null) {
                requester.join(RELEASE_LIMIT.toMillis());
            }
            throw new EarlyExitException(signalled.signal().status());
        }
        if (event instanceof RunLoopEvent.AcquireFailed failed) {
            if (failed.failure() instanceof LeaseLostException
                    || failed.failure() instanceof IndeterminateException
                    || retriesAfter(failed.failure())) {
                uncertain = Optional.ofNullable(failed.failure().getMessage());
                return Optional.empty();
            }
            throw failed(failed.failure());
        }
        if (event instanceof RunLoopEvent.JobAlreadySucceeded) {
            throw new EarlyExitException(0);
        }
        Optional<MultiLease> granted = ((RunLoopEvent.AcquireCompleted) event).leases();
        if (granted.isEmpty()) {
            if (selection.skips()) {
                if (Terminal.isInteractive()) {
                    reporter.accept("skipped: "
                            + NotGrantedMessage.line(selection, connection, context.clientFactory(), client()));
                }
                throw new EarlyExitException(0);
            }
            reporter.accept(NotGrantedMessage.line(selection, connection, context.clientFactory(), client()));
            throw new EarlyExitException(ExitCodes.NOT_GRANTED);
        }
        return granted;
    }

    /** Says who holds the lock. The lookups run in the background, so that they delay neither a grant nor a signal. */
    private void explainWait(AtomicBoolean waits) {
        // After a grant during the lookup, the line would name this process as the holder.
        Runnable explain = () -> WaitAudience.explanation(selection, connection, context, client())
                .filter(line -> waits.get() && events.isEmpty())
                .ifPresent(reporter);
        Thread explainer = new Thread(explain, "explain");
        explainer.setDaemon(true);
        explainer.start();
    }

    private void connectAndAcquire(Optional<Duration> wholeLimit) {
        try {
            Optional<Duration> limit = wholeLimit;
            LockClient opened = client;
            if (opened == null) {
                OpenedClient after = openAfterPause(limit);
                opened = after.client();
                client = opened;
                limit = limit.map(time -> time.minus(after.pause()));
            }
            if (Thread.currentThread().isInterrupted()) {
                // A signal has ended the command. A request would only have to be withdrawn.
                return;
            }
            MultiLock locks = selection.of(opened);
            Optional<JobInvocation> job = selection.job();
            Optional<MultiLease> granted = acquireAfterPause(locks, limit);
            unused = granted.orElse(null);
            boolean isDone = granted.isEmpty()
                    && job.filter(JobInvocation::isDoneWithoutLock).isPresent();
            events.add(isDone ? new RunLoopEvent.JobAlreadySucceeded() : new RunLoopEvent.AcquireCompleted(granted));
        } catch (InterruptedException e) {
            // Only a signal interrupts this thread. The main thread has handled the signal and does not wait for a
            // result.
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            events.add(new RunLoopEvent.AcquireFailed(e));
        } catch (Error e) {
            // Without this event, the main thread would wait forever.
            events.add(new RunLoopEvent.AcquireFailed(new IllegalStateException(e.toString(), e)));
        }
    }

    private Optional<MultiLease> acquireAfterPause(MultiLock locks, Optional<Duration> limit)
            throws InterruptedException {
        while (true) {
            selection.job().ifPresent(started -> started.begin(client()));
            try {
                return limit.isPresent()
                        ? locks.acquire(limit.get().isNegative() ? Duration.ZERO : limit.get())
                        : Optional.of(locks.acquire());
            } catch (UnavailableException failed) {
                // Any other wait has reached its limit, such as the job's next time.
                if (!selection.waitLimit().orElse(Duration.ZERO).isZero() || !retriesInPause.test(failed)) {
                    throw failed;
                }
            }
        }
    }

    /** A client, and how long it has waited for the end of a database's pause. */
    private record OpenedClient(LockClient client, Duration pause) {}

    /** Opens the client. The pause of a database after a failover counts as a wait for the lock. */
    private OpenedClient openAfterPause(Optional<Duration> limit) throws InterruptedException {
        long start = System.nanoTime();
        Duration pause = Duration.ZERO;
        while (true) {
            try {
                return new OpenedClient(context.clientFactory().open(connection, this::refused), pause);
            } catch (UnavailableException failed) {
                Duration waited = Duration.ofNanos(System.nanoTime() - start);
                if (ConnectFailure.of(failed) != ConnectFailure.PAUSED
                        || limit.filter(time -> time.compareTo(waited) <= 0).isPresent()) {
                    throw failed;
                }
                if (pause.isZero() && WaitAudience.isPresent(context.environment())) {
                    reporter.accept(WaitAudience.PAUSE);
                }
                Thread.sleep(PAUSE_RETRY.toMillis());
                pause = waited.plus(PAUSE_RETRY);
            }
        }
    }

    /** Marks the leases as used. From now on, the loss of a lock becomes an event, and minimum times apply. */
    void use(MultiLease leases) {
        unused = null;
        for (Lease lease : leases.leases()) {
            lease.onLost(reason -> events.add(RunLoopEvent.LockLost.of(lease, reason)));
        }
    }

    /** Releases unused locks at once, even if they have a minimum time. */
    private void releaseUnused() throws InterruptedException {
        MultiLease leases = unused;
        unused = null;
        if (leases != null) {
            releaseWithTimeout(leases::closeUnused);
        }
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

    private EarlyExitException failed(RuntimeException failure) {
        if (failure instanceof BadOptionException bad) {
            throw bad;
        }
        if (failure instanceof IllegalArgumentException || failure instanceof UnsupportedOperationException) {
            throw new BadOptionException(String.valueOf(failure.getMessage()));
        }
        String message = TerminalText.of(String.valueOf(failure.getMessage()));
        if (client != null && failure instanceof RejectedException refusal) {
            reporter.accept(message + selection.hintFor(failure, !isOnTable()));
            return new EarlyExitException(ExitCodes.of(refusal));
        }
        reporter.accept(message + context.hintForJob(failure) + outageHint(failure));
        return new EarlyExitException(ExitCodes.NO_SERVER);
    }

    /** See {@link JobInvocation#hintFor}. */
    String outageHint(Throwable failure) {
        return selection.job().map(job -> job.hintFor(failure)).orElse("");
    }

    /** Returns the first signal that is still in the queue. */
    Optional<Signals.Kind> pendingSignal() {
        return events.stream()
                .filter(RunLoopEvent.SignalReceived.class::isInstance)
                .map(event -> ((RunLoopEvent.SignalReceived) event).signal())
                .findFirst();
    }

    /** Reports to the server how the command under the locks ended. Call this before the release. */
    void report(MultiLease leases, int exitStatus) {
        LockClient opened = client;
        if (opened != null) {
            leases.leases().forEach(lease -> CommandExit.report(opened, lease.key(), exitStatus));
        }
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
        Duration limit = isOnTable() ? TABLE_RELEASE_LIMIT : RELEASE_LIMIT;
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
                            lost(RunLoopEvent.LockLost.of(lease, lost.reason())) + " before " + doing + " ended");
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

    private void refused(String reason) {
        reporter.accept("WARNING: the server no longer accepts this client: " + TerminalText.of(reason)
                + ". Restore its access, or it loses " + selection.quoted());
    }

    private void unconfirmed(String name, String problem) {
        reporter.accept("WARNING: the release of '" + TerminalText.of(name) + "' was not confirmed: "
                + TerminalText.of(problem));
    }

    /** Returns the message about a lost lock, without the end of the sentence. */
    static String lost(RunLoopEvent.LockLost loss) {
        String lost = "lost '" + TerminalText.of(loss.name()) + "' (";
        if (loss.renewalFailure().isPresent()) {
            return lost + "it could not be renewed: "
                    + TerminalText.of(loss.renewalFailure().get()) + ")";
        }
        return lost
                + switch (loss.reason()) {
                    case EXPIRED -> "its lease was not renewed in time";
                    case REVOKED -> "an administrator revoked it";
                    case RELEASED -> "someone else who knew its key released it";
                    case CLIENT_CLOSED -> "the client was closed";
                    case SESSION_LOST -> "the server does not know the session any more";
                    case SERVER_UNREACHABLE -> "the server was not reached in time to renew it";
                    case SUSPENDED -> "this process or machine was paused for too long";
                }
                + ")";
    }

    /**
     * Releases unused locks and closes the client. The end of the session frees all other locks and withdraws all
     * requests.
     */
    @Override
    public void close() {
        try {
            releaseUnused();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        LockClient opened = client;
        if (opened != null) {
            opened.close();
        }
    }
}

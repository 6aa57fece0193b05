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
import io.claviger.engine.Rejection;
import io.claviger.internal.ConnectFailure;
import io.claviger.internal.Durations;
import io.claviger.internal.Reasons;
import io.claviger.once.Outage;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes and releases the locks for {@code run} and {@code hold}. Signals and losses of locks arrive in one queue. The
 * methods must be called by a single thread.
 */
final class Holder implements AutoCloseable {
    /** Limit for a withdrawal or a release. After it, the locks are left to the end of the session. */
    private static final Duration GIVE_BACK_LIMIT = Duration.ofSeconds(5);

    /** The limit for a release on a table, which has no session. It may be slow, and waits for guarded writes. */
    private static final Duration TABLE_RELEASE_LIMIT = Duration.ofSeconds(30);

    private static final Duration PAUSE_RETRY = Duration.ofMillis(500);

    /** After this time without a grant, a user at a terminal is told the holder of the lock. */
    private static final Duration SILENT_WAIT = Duration.ofSeconds(1);

    /**
     * The number of requests before the command gives up. After a short stall, the second request succeeds. Repeated
     * losses have a lasting cause.
     */
    private static final int MAX_REQUESTS = 3;

    private final LockSelection selection;
    private final ConnectionSettings connection;
    private final CliContext context;
    private final Consumer<String> say;
    private final BlockingQueue<HolderEvent> events = new LinkedBlockingQueue<>();
    private volatile @Nullable LockClient client;

    /** Leases that were granted, but that nothing has used yet. */
    private volatile @Nullable MultiLease unused;

    /** The message of the last request, if it failed in a way that allows another. */
    private Optional<String> uncertain = Optional.empty();

    /** Whether that failure allows another request only in an outage. */
    private boolean unreachable;

    /** @param say prints a line for the user */
    Holder(LockSelection selection, ConnectionSettings connection, CliContext context, Consumer<String> say) {
        this.selection = selection;
        this.connection = connection;
        this.context = context;
        this.say = say;
    }

    /** Checks leases that were just granted. */
    interface Check {
        /** Returns whether the leases are valid for long enough. <b>May block</b> for a renewal. */
        boolean isEnough(MultiLease leases) throws EndedException, InterruptedException;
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
    BlockingQueue<HolderEvent> events() {
        return events;
    }

    /**
     * Connects and takes all the locks. If a lease is lost meanwhile or ends too soon, releases all of them and asks
     * again. The wait limit stays the same. This happens if the server or this host stood still for a while. A
     * scheduled start also asks again during an outage.
     *
     * <p><b>Blocks</b> until the locks are held. A signal withdraws the request.
     *
     * @throws EndedException if the locks are not held; nothing is left behind
     * @throws BadOptionException if an option turned out to be wrong
     */
    MultiLease acquire(Check check) throws EndedException, InterruptedException {
        context.signals().accept(kind -> events.add(new HolderEvent.Signalled(kind)));
        long start = System.nanoTime();
        int problems = 0;
        for (int requests = 1; ; requests++) {
            Duration elapsed = Duration.ofNanos(requests == 1 ? 0 : System.nanoTime() - start);
            Optional<MultiLease> leases = request(selection.waitLimit().map(limit -> limit.minus(elapsed)));
            if (leases.isPresent() && check.isEnough(leases.get())) {
                return leases.get();
            }
            giveBackUnused();
            if (outlastsOutages() && pauseInOutage()) {
                continue;
            }
            String problem = isOnTable()
                    ? uncertain.map(TerminalText::of).orElse("the table did not respond in time")
                    : "the server did not respond in time";
            if (++problems == MAX_REQUESTS) {
                say.accept(problem + ", " + MAX_REQUESTS + " times in a row. Giving up");
                throw new EndedException(ExitCodes.LOST);
            }
            say.accept(problem + ". Asking for " + selection.quoted() + " again");
        }
    }

    private boolean outlastsOutages() {
        return selection.job().filter(StartedJob::outlastsOutages).isPresent();
    }

    /** Returns whether {@link #acquire} asks again after a failure of its check, because an outage may have caused it. */
    boolean outlasts(Throwable failure) {
        boolean outlasts = Outage.mayCause(failure) && outlastsOutages();
        if (outlasts) {
            uncertain = Optional.ofNullable(failure.getMessage());
            unreachable = failure instanceof UnavailableException;
        }
        return outlasts;
    }

    /** Returns false if the time for an outage has passed. It prints nothing before that, because cron mails all output. */
    private boolean pauseInOutage() throws EndedException, InterruptedException {
        Optional<Duration> pause = selection.job().flatMap(StartedJob::pauseInOutage);
        if (pause.isEmpty() && !unreachable) {
            return false;
        }
        if (pause.isEmpty()) {
            say.accept("not started, because an outage has lasted for " + Durations.format(Outage.LIMIT)
                    + " or until the job's next time: "
                    + TerminalText.of(uncertain.orElse("no response came in time")));
            throw new EndedException(ExitCodes.NO_SERVER);
        }
        if (events.poll(pause.get().toMillis(), TimeUnit.MILLISECONDS) instanceof HolderEvent.Signalled signalled) {
            throw new EndedException(signalled.signal().status());
        }
        return true;
    }

    /**
     * Returns the leases. Returns empty if a lock was lost before all were held, or if it is unknown whether they were
     * granted.
     */
    private Optional<MultiLease> request(Optional<Duration> limit) throws EndedException, InterruptedException {
        uncertain = Optional.empty();
        unreachable = false;
        Thread asking = new Thread(() -> ask(limit), "acquire");
        asking.setDaemon(true);
        asking.start();
        HolderEvent event = events.poll(SILENT_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        if (event == null) {
            if (!selection.skips() && !limit.equals(Optional.of(Duration.ZERO))) {
                sayWaiting();
            }
            event = events.take();
        }
        if (event instanceof HolderEvent.Signalled signalled) {
            asking.interrupt();
            if (client != null) {
                asking.join(GIVE_BACK_LIMIT.toMillis());
            }
            throw new EndedException(signalled.signal().status());
        }
        if (event instanceof HolderEvent.Failed failed) {
            if (failed.failure() instanceof LeaseLostException
                    || failed.failure() instanceof IndeterminateException
                    || outlasts(failed.failure())) {
                uncertain = Optional.ofNullable(failed.failure().getMessage());
                return Optional.empty();
            }
            throw failed(failed.failure());
        }
        if (event instanceof HolderEvent.Done done) {
            selection.job().ifPresent(job -> job.foundSuccess(done.success(), Optional.empty()));
            throw new EndedException(0);
        }
        Optional<MultiLease> granted = ((HolderEvent.Answered) event).leases();
        if (granted.isEmpty()) {
            if (selection.skips()) {
                if (Terminal.isInteractive()) {
                    say.accept("skipped: " + NotGranted.line(selection, connection, context.clientFactory(), client()));
                }
                throw new EndedException(0);
            }
            say.accept(NotGranted.line(selection, connection, context.clientFactory(), client()));
            throw new EndedException(ExitCodes.NOT_GRANTED);
        }
        return granted;
    }

    /** Tells a user at a terminal why the command waits. Without a terminal, for example under cron, prints nothing. */
    private void sayWaiting() {
        LockClient asked = client;
        if (asked == null || Terminal.size(context.environment()).isEmpty()) {
            return;
        }
        String line = NotGranted.waiting(selection, connection, context.clientFactory(), asked);
        if (events.isEmpty()) {
            // Otherwise the lock has been granted during the look, and the line names this process as its holder.
            say.accept(line);
        }
    }

    private void ask(Optional<Duration> wholeLimit) {
        try {
            Optional<Duration> limit = wholeLimit;
            LockClient opened = client;
            if (opened == null) {
                Opened after = openAfterPause(limit);
                opened = after.client();
                client = opened;
                limit = limit.map(time -> time.minus(after.pause()));
            }
            if (Thread.currentThread().isInterrupted()) {
                // A signal has ended the command. A request would only have to be withdrawn.
                return;
            }
            MultiLock locks = selection.of(opened);
            Optional<StartedJob> job = selection.job();
            job.ifPresent(started -> started.begin(client()));
            Optional<MultiLease> granted = limit.isPresent()
                    ? locks.acquire(limit.get().isNegative() ? Duration.ZERO : limit.get())
                    : Optional.of(locks.acquire());
            unused = granted.orElse(null);
            Optional<StartedJob> refused = job.filter(started -> granted.isEmpty());
            refused.ifPresent(StartedJob::gaveUp);
            events.add(refused.filter(started -> !selection.skips())
                    .flatMap(StartedJob::findSuccess)
                    .<HolderEvent>map(HolderEvent.Done::new)
                    .orElse(new HolderEvent.Answered(granted)));
        } catch (InterruptedException e) {
            // Only a signal interrupts this thread. The main thread has handled the signal and does not wait for an
            // answer.
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            events.add(new HolderEvent.Failed(e));
        } catch (Error e) {
            // Without this event, the main thread would wait forever.
            events.add(new HolderEvent.Failed(new IllegalStateException(e.toString(), e)));
        }
    }

    /** A client, and how long it has waited for the end of a database's pause. */
    private record Opened(LockClient client, Duration pause) {}

    /** Opens the client. The pause of a database after a failover counts as a wait for the lock. */
    private Opened openAfterPause(Optional<Duration> limit) throws InterruptedException {
        long start = System.nanoTime();
        Duration pause = Duration.ZERO;
        while (true) {
            try {
                return new Opened(context.clientFactory().open(connection, this::refused), pause);
            } catch (UnavailableException failed) {
                Duration waited = Duration.ofNanos(System.nanoTime() - start);
                if (ConnectFailure.of(failed) != ConnectFailure.PAUSED
                        || limit.filter(time -> time.compareTo(waited) <= 0).isPresent()) {
                    throw failed;
                }
                if (pause.isZero() && Terminal.size(context.environment()).isPresent()) {
                    say.accept("waiting, because the database pauses its locks after a failover or a restore");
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
            lease.onLost(reason -> events.add(HolderEvent.Lost.of(lease, reason)));
        }
    }

    /** Releases unused locks at once, even if they have a minimum time. */
    private void giveBackUnused() throws InterruptedException {
        MultiLease leases = unused;
        unused = null;
        if (leases != null) {
            giveBack(leases::closeUnused);
        }
    }

    /**
     * Releases locks whose loss was reported. If an administrator took a lock back, the release confirms that nothing
     * runs under it any more.
     */
    void giveBackLost(MultiLease leases) throws InterruptedException {
        giveBack(leases::close);
    }

    private static void giveBack(Runnable close) throws InterruptedException {
        try {
            CompletableFuture.runAsync(close).get(GIVE_BACK_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            // The end of the session or of the minimum time will free the locks.
        }
    }

    private EndedException failed(RuntimeException failure) {
        if (failure instanceof BadOptionException bad) {
            throw bad;
        }
        if (failure instanceof IllegalArgumentException || failure instanceof UnsupportedOperationException) {
            throw new BadOptionException(String.valueOf(failure.getMessage()));
        }
        String message = TerminalText.of(String.valueOf(failure.getMessage()));
        if (client != null && failure instanceof RejectedException refusal) {
            boolean otherKind = selection.isPlain() && Reasons.has(failure, Rejection.CAPACITY_MISMATCH);
            say.accept(message
                    + (otherKind
                            ? ". Use --shared or --exclusive for a reader-writer lock, --capacity for a semaphore"
                                    + (isOnTable() ? "" : ", --one-of for a pool")
                            : ""));
            return new EndedException(ExitCodes.of(refusal));
        }
        say.accept(message + context.hintForJob(failure));
        return new EndedException(ExitCodes.NO_SERVER);
    }

    /** Returns the first signal that is still in the queue. */
    Optional<Signals.Kind> pendingSignal() {
        return events.stream()
                .filter(HolderEvent.Signalled.class::isInstance)
                .map(event -> ((HolderEvent.Signalled) event).signal())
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
        Duration limit = isOnTable() ? TABLE_RELEASE_LIMIT : GIVE_BACK_LIMIT;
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
                    say.accept(lost(HolderEvent.Lost.of(lease, lost.reason())) + " before " + doing + " ended");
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
        say.accept("WARNING: the server no longer accepts this client: " + TerminalText.of(reason)
                + ". Restore its access, or it loses " + selection.quoted());
    }

    private void unconfirmed(String name, String problem) {
        say.accept("WARNING: the release of '" + TerminalText.of(name) + "' was not confirmed: "
                + TerminalText.of(problem));
    }

    /** Returns the message about a lost lock, without the end of the sentence. */
    static String lost(HolderEvent.Lost loss) {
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
            giveBackUnused();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        LockClient opened = client;
        if (opened != null) {
            opened.close();
        }
    }
}

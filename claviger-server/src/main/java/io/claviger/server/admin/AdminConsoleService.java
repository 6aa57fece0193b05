package io.claviger.server.admin;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.IncrementalLockCopy;
import io.claviger.engine.IncrementalSessionCopy;
import io.claviger.engine.LockMachine;
import io.claviger.engine.LockSummary;
import io.claviger.engine.LockView;
import io.claviger.engine.SessionView;
import io.claviger.internal.SessionIdFormat;
import io.claviger.server.FrontAddress;
import io.claviger.server.access.Caller;
import io.claviger.server.admin.PrometheusExporter.EngineCounts;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.Operation;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.RecordLimit;
import io.claviger.wire.ResourceShortage;
import io.claviger.wire.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the queries of the web console. Each method returns an object of {@link Views}, which becomes the JSON of the
 * admin API. Thread-safe; never blocks.
 *
 * <p>The engine's thread only copies the data, in short steps. Other threads search and sort them. Simultaneous
 * searches share a copy.
 *
 * <p>A search leaves out the names that its caller may not see before it counts or cuts a page (S14). Other queries
 * throw a {@link RequestDeniedException} if the caller lacks a role.
 */
public final class AdminConsoleService {
    /** How many locks, sessions, records or events are on a page. */
    public static final int PAGE_SIZE = 50;

    private static final Logger log = LoggerFactory.getLogger(AdminConsoleService.class);

    private static final Comparator<LockSummary> BY_WAITING_TIME =
            Comparator.comparingLong(LockSummary::waitedSeconds).reversed().thenComparing(LockSummary::name);

    private static final Comparator<SessionView> BY_CLAIMS = Comparator.comparingInt(SessionView::claims)
            .thenComparingLong(SessionView::ageNanos)
            .reversed()
            .thenComparing(SessionView::id);

    private static final int MAX_HOLDERS = 100;
    private static final int MAX_WAITERS = 100;

    /** The pause between two steps of a copy. An event loop reads its sockets only when it has no tasks for a moment. */
    private static final Executor AFTER_PAUSE =
            CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, Runnable::run);

    private static final int MAX_CLAIMS = 10;
    private static final int MAX_STARTS = 20;

    private final AuthorizationGate gate;
    private final CommandSequencer sequencer;
    private final SessionLabelFormat labelFormat;
    private final StateMachineLoop loop;
    private final ServerStatus server;
    private final SharedStateCopy<DescribedContention> contention;
    private final SharedStateCopy<IncrementalLockCopy> allLocks;
    private final SharedStateCopy<SessionListing> allSessions;
    private final RecordScanScheduler scans;
    private final JobMetricsCache jobMetrics = new JobMetricsCache(Duration.ofSeconds(1));
    private volatile @Nullable PrometheusExporter metrics;

    /** Creates the console of a server. */
    public AdminConsoleService(
            AuthorizationGate gate, StateMachineLoop loop, ServerStatus server, SessionLabelFormat labelFormat) {
        this.gate = gate;
        this.sequencer = gate.sequencer();
        this.labelFormat = labelFormat;
        this.loop = loop;
        this.server = server;
        this.scans = new RecordScanScheduler(sequencer::query, server.memory().scans());
        this.contention = new SharedStateCopy<>(
                () -> copy(true).thenComposeAsync(this::contention).thenApply(DescribedContention::new));
        this.allLocks = new SharedStateCopy<>(() -> copy(false));
        this.allSessions = new SharedStateCopy<>(() -> copy(true)
                .thenCompose(contended -> copySessions()
                        .thenApply(all -> new SessionListing(all.sessions(), contended.waitingSessions()))));
    }

    /** Copies the locks, or those with waiters. */
    private CompletionStage<IncrementalLockCopy> copy(boolean contended) {
        return sequencer
                .query(machine -> machine.startCopy(contended))
                .thenCompose(copy -> complete(copy, IncrementalLockCopy::advance));
    }

    private CompletionStage<IncrementalSessionCopy> copySessions() {
        return sequencer
                .query(LockMachine::startSessionCopy)
                .thenCompose(copy -> complete(copy, IncrementalSessionCopy::advance));
    }

    /** Runs the steps of a copy. The engine serves its clients between them. */
    private <C> CompletionStage<C> complete(C copy, Predicate<C> step) {
        return sequencer
                .query(machine -> step.test(copy))
                .thenCompose(isComplete -> isComplete
                        ? CompletableFuture.completedFuture(copy)
                        : CompletableFuture.completedFuture(copy)
                                .thenComposeAsync(begun -> complete(begun, step), AFTER_PAUSE));
    }

    /** Returns the caller's name and roles, so that the console offers only what it may do. */
    public Object identity(Caller caller) {
        Optional<Integer> port = server.fronts().stream()
                .filter(front -> front.name().equals("text"))
                .map(front -> front.address().getPort())
                .findFirst();
        return Views.Identity.of(caller, port.orElse(null));
    }

    /**
     * Returns the locks with the most waiting time, and the rates of the last minutes.
     *
     * @param ratesAfter only rates after this time, in milliseconds since 1970
     * @param executor describes the locks
     */
    public CompletionStage<Object> overview(Caller caller, long ratesAfter, Executor executor) {
        if (!caller.maySeeServer()) {
            return allLocks.search(all -> visibleOverview(caller, all, executor), executor)
                    .thenCompose(Function.identity());
        }
        return contention.search(
                copy -> {
                    EngineCounts state = copy.found.state();
                    return new Views.Overview(
                            System.currentTimeMillis(),
                            state.locks(),
                            state.holders(),
                            state.waiters(),
                            state.sessions(),
                            copy.found.locks(),
                            copy.locks(),
                            server.history().metrics().rates().after(ratesAfter));
                },
                executor);
    }

    /** The rates and the sessions belong to all identities together, so they are left out. */
    private CompletionStage<Object> visibleOverview(Caller caller, IncrementalLockCopy all, Executor executor) {
        LockCounts counts = new LockCounts();
        Stream<LockSummary> contended = visible(caller, all).peek(counts::add).filter(LockFilter.WAITED::matches);
        List<LockSummary> worst = first(contended, BY_WAITING_TIME, PAGE_SIZE);
        return contention(worst, counts.waited)
                .thenApplyAsync(
                        found -> new Views.Overview(
                                System.currentTimeMillis(),
                                counts.all,
                                null,
                                counts.waiters,
                                null,
                                found.locks(),
                                found.describe(labelFormat),
                                List.of()),
                        executor);
    }

    private CompletionStage<LockContentionReport> contention(IncrementalLockCopy contended) {
        return contention(first(contended.stream(), BY_WAITING_TIME, PAGE_SIZE), contended.size());
    }

    private CompletionStage<LockContentionReport> contention(List<LockSummary> worst, int contended) {
        return sequencer.query(machine -> new LockContentionReport(
                EngineCounts.of(machine),
                contended,
                worst.stream()
                        .flatMap(lock -> machine.lock(lock.name(), MAX_HOLDERS, MAX_WAITERS).stream()
                                // The waiters may have left since the copy.
                                .filter(view -> view.waiting() > 0)
                                .map(view -> new LockContentionReport.ContendedLock(view, lock.waitedSeconds())))
                        .toList()));
    }

    /** The locks with waiters. The first search describes them for all others, which follow on the same thread. */
    private final class DescribedContention {
        final LockContentionReport found;
        private @Nullable List<Views.Lock> locks;

        DescribedContention(LockContentionReport found) {
            this.found = found;
        }

        List<Views.Lock> locks() {
            if (locks == null) {
                locks = found.describe(labelFormat);
            }
            return locks;
        }
    }

    /**
     * Searches the locks in use.
     *
     * @param text a part of the name or of the first holder's label, in any case
     * @param page the number of the page, from 1
     * @param executor runs the search
     */
    public CompletionStage<Object> locks(
            Caller caller, String text, LockFilter filter, LockSortOrder sort, int page, Executor executor) {
        Predicate<LockSummary> requested = matches(text, lock -> lock.name() + '\n' + lock.label());
        return allLocks.search(
                        all -> {
                            LockCounts counts = new LockCounts();
                            Stream<LockSummary> found = visible(caller, all)
                                    .peek(counts::add)
                                    .filter(requested.and(filter::matches))
                                    .peek(lock -> counts.matching++);
                            List<LockSummary> shown = page(first(found, sort.order(), page * PAGE_SIZE), page);
                            return sequencer.<Object>query(machine -> new Views.Locks(
                                    System.currentTimeMillis(),
                                    counts.all,
                                    counts.matching,
                                    counts.waited,
                                    counts.longHeld,
                                    counts.semaphores,
                                    shown.stream()
                                            .flatMap(lock -> view(machine, lock, 1, 0))
                                            .toList()));
                        },
                        executor)
                .thenCompose(Function.identity());
    }

    /**
     * The lock counts that are shown with a search. They are counted in its pass, because each pass creates all
     * summaries anew.
     */
    private static final class LockCounts {
        int all;
        int matching;
        int waiters;
        int waited;
        int longHeld;
        int semaphores;

        void add(LockSummary lock) {
            all++;
            waiters += lock.waiting();
            waited += LockFilter.WAITED.matches(lock) ? 1 : 0;
            longHeld += LockFilter.LONG.matches(lock) ? 1 : 0;
            semaphores += LockFilter.SEMAPHORES.matches(lock) ? 1 : 0;
        }
    }

    /** Returns one lock with its holders, its queue and its history. */
    public CompletionStage<Object> lock(Caller caller, String name) {
        require(caller, Operation.SEE_LOCK, name);
        boolean withHistory = Operation.READ_HISTORY.isAllowed(caller, name);
        List<HistoryEvent> events = withHistory ? server.history().newest(name, 0, MAX_CLAIMS) : List.of();
        OptionalLong usual = withHistory ? server.history().medianHoldMillis(name) : OptionalLong.empty();
        return sequencer.query(machine -> {
            Optional<LockView> lock = machine.lock(name, MAX_HOLDERS, MAX_WAITERS);
            return new Views.LockDetails(
                    System.currentTimeMillis(),
                    name,
                    lock.isPresent(),
                    lock.map(view -> Views.Lock.of(labelFormat, view, 0)).orElse(null),
                    usual.isPresent() ? usual.getAsLong() / 1e3 : null,
                    caller.visible(machine.suspectedCycle(name)).stream()
                            .map(wait -> Views.Wait.of(labelFormat, wait))
                            .toList(),
                    Views.EventView.all(labelFormat, events),
                    withHistory,
                    Operation.UNLOCK.isAllowed(caller, name));
        });
    }

    /**
     * Revokes the grant of one holder.
     *
     * @param token the token of the grant
     * @param administrator the administrator who revokes it, for the history
     */
    public CompletionStage<Object> unlock(Caller caller, String name, long token, String administrator) {
        require(caller, Operation.UNLOCK, name);
        loop.run(() -> server.history().unlocking(name, caller.label(administrator)));
        Command revoke = new Command.Revoke(name, Optional.empty(), token, token, Command.Urgency.WHEN_SAFE);
        return gate.submit(caller, revoke).thenApply(reply -> {
            if (reply instanceof Event.Rejected rejection && rejection.isNotAllowed()) {
                throw new RequestDeniedException(rejection);
            }
            int holders = reply instanceof Event.Revoked revoked ? revoked.count() : 0;
            if (caller.isNamed()) {
                log.atInfo()
                        .addKeyValue("identity", caller.name())
                        .addKeyValue("lock", name)
                        .addKeyValue("holders", holders)
                        .log("Unlocked in the console");
            }
            return new Views.Unlocked(holders);
        });
    }

    /**
     * Searches the sessions. Those with the most locks and requests come first.
     *
     * @param text a part of the label, in any case
     * @param onlyWaiting whether to return only sessions that wait for a lock
     * @param page the number of the page, from 1
     * @param executor runs the search
     */
    public CompletionStage<Object> sessions(
            Caller caller, String text, boolean onlyWaiting, int page, Executor executor) {
        require(caller, Operation.SEE_SERVER, "list the sessions");
        OptionalLong id = SessionIdFormat.parse(text);
        Predicate<SessionView> requested =
                matches(text, SessionView::label).or(session -> id.equals(OptionalLong.of(session.id())));
        return allSessions
                .search(
                        all -> {
                            List<SessionView> found = all.sessions().stream()
                                    .filter(session ->
                                            !onlyWaiting || all.waiting().contains(session.id()))
                                    .filter(requested)
                                    .toList();
                            List<SessionView> shown = page(first(found.stream(), BY_CLAIMS, page * PAGE_SIZE), page);
                            int total = all.sessions().size();
                            int matching = found.size();
                            int waiting = all.waiting().size();
                            return sequencer.<Object>query(machine -> new Views.Sessions(
                                    System.currentTimeMillis(),
                                    total,
                                    matching,
                                    waiting,
                                    shown.stream()
                                            .map(session -> Views.Session.of(
                                                    labelFormat, session, machine.claims(session.id(), MAX_CLAIMS)))
                                            .toList()));
                        },
                        executor)
                .thenCompose(Function.identity());
    }

    private record SessionListing(List<SessionView> sessions, Set<Long> waiting) {}

    /**
     * Returns a page of the key-value store, without the values. A caller that stops waiting completes the future.
     *
     * @param after the last key of the previous page; empty for the first page
     */
    public CompletableFuture<Object> records(Caller caller, String prefix, String after) {
        return scans.submit(caller, new RecordPageScan(prefix, after), 1);
    }

    private record RecordPageScan(String prefix, String after) implements RecordScanScheduler.Scan {
        @Override
        public IntFunction<Object> run(RecordScanner records) {
            List<Views.StoredRecord> found = new ArrayList<>();
            boolean complete = records.visit(
                    prefix, after, record -> found.size() < PAGE_SIZE && found.add(Views.StoredRecord.of(record)));
            int total = records.count();
            return page -> new Views.Records(System.currentTimeMillis(), total, found, !complete);
        }
    }

    /**
     * Returns a page of the run-once jobs, each with its last runs. A caller that stops waiting completes the future.
     *
     * @param prefix the start of the jobs' names
     * @param after the last name of the previous page; empty for the first page
     */
    public CompletableFuture<Object> jobs(Caller caller, String prefix, String after) {
        return scans.submit(caller, new JobPageSearch.Scan(prefix, after), 1);
    }

    /** Returns the states of the jobs that a caller may see. */
    public JobStatusQueries jobStates(Caller caller) {
        return new JobStatusQueries(scans, caller);
    }

    /**
     * Searches the history, the newest events first.
     *
     * @param lock the whole name of a lock; empty for all events
     * @param text a part of the lock's name, of the client's label or of the details, in any case
     * @param before the number of the last event of the previous page; 0 for the first page
     */
    public Object events(Caller caller, String lock, String text, boolean onlyProblems, long before) {
        if (!lock.isEmpty()) {
            require(caller, Operation.READ_HISTORY, lock);
        }
        Predicate<HistoryEvent> requested =
                matches(text, event -> event.lock() + '\n' + event.client() + '\n' + event.detail());
        List<HistoryEvent> found = server.history()
                .newest(
                        lock,
                        requested.and(caller::maySee).and(event -> !onlyProblems || event.isProblem()),
                        before,
                        PAGE_SIZE + 1);
        return new Views.Events(
                System.currentTimeMillis(), Views.EventView.all(labelFormat, page(found, 1)), found.size() > PAGE_SIZE);
    }

    /**
     * Returns the status of the server itself, and of the nodes of its cluster.
     *
     * @param ratesAfter only rates after this time, in milliseconds since 1970
     * @param executor describes the server
     */
    public CompletionStage<Object> server(Caller caller, long ratesAfter, Executor executor) {
        require(caller, Operation.SEE_SERVER, "read the status of the server");
        if (server.cluster().nodes().isEmpty()) {
            return CompletableFuture.completedFuture(server(ratesAfter));
        }
        // The query fails if this node has lost its quorum, and does not know it yet.
        return shortages()
                .thenCombineAsync(server.cluster().refresh(), (full, refreshed) -> server(ratesAfter), executor);
    }

    /** Returns the nodes of the cluster with their states, as {@code claviger cluster status} shows them to the caller. */
    public List<Response.Node> nodeStates(Caller caller) {
        return caller.maySeeServer() ? server.cluster().states() : List.of();
    }

    private Object server(long ratesAfter) {
        List<ClusterControl.NodeStatus> nodes = server.cluster().nodes();
        long newest =
                nodes.stream().mapToLong(ClusterControl.NodeStatus::entry).max().orElse(0);
        Runtime runtime = Runtime.getRuntime();
        return new Views.Server(
                System.currentTimeMillis(),
                server.version(),
                server.durability(),
                (System.nanoTime() - server.startedNanos()) / 1e9,
                server.fronts().stream()
                        .map(front -> new Views.Port(
                                front.name().toLowerCase(Locale.ROOT),
                                FrontAddress.text(front.address()),
                                front.connections()))
                        .toList(),
                runtime.totalMemory() - runtime.freeMemory(),
                runtime.maxMemory(),
                nodes.stream()
                        .map(node -> Views.Node.of(node, newest, server.cluster()))
                        .toList(),
                server.cluster().spareNodes(),
                Views.EventView.all(
                        labelFormat, server.history().newest("", AdminConsoleService::isAboutServers, 0, MAX_STARTS)),
                server.history().metrics().rates().after(ratesAfter));
    }

    private static boolean isAboutServers(HistoryEvent event) {
        return event.kind() == HistoryEvent.Kind.STARTED || event.kind() == HistoryEvent.Kind.ELECTED;
    }

    /**
     * Returns the metrics as text for Prometheus.
     *
     * @param executor writes the text
     */
    public CompletionStage<String> metrics(Caller caller, String contentType, Executor executor) {
        require(caller, Operation.SEE_SERVER, "read the metrics");
        CompletionStage<?> jobs =
                jobMetrics.refresh(() -> scans.runWithoutSlot(JobMetricsCache.JobStats::read, JobMetricsCache.MAX_AGE));
        return sequencer
                .query(EngineCounts::of)
                .thenCombineAsync(shortages(), (state, full) -> prometheus().update(state, full), executor)
                .thenCombine(sequencer.query(server::nearLimits), PrometheusExporter::update)
                .thenCombineAsync(jobs, (page, scanned) -> page.text(jobMetrics.get(), contentType), executor);
    }

    /** Returns the metrics of this node alone. Needs no leader. */
    public String nodeMetrics(Caller caller, Map<String, Instant> certificateExpiry) {
        require(caller, Operation.SEE_SERVER, "read the metrics");
        return server.cluster().nodeMetrics(certificateExpiry);
    }

    /** Returns why this node is not ready; empty if it is. Needs no leader. */
    public Optional<String> nodeNotReadyReason() {
        return server.cluster().notReadyReason();
    }

    /** Returns whether the disk of this node is full. Needs no leader. */
    public boolean isNodeDiskFull() {
        return server.cluster().localStats().map(node -> node.diskFull()).orElseGet(server.diskFull()::getAsBoolean);
    }

    private synchronized PrometheusExporter prometheus() {
        PrometheusExporter exporter = metrics;
        if (exporter == null) {
            exporter = new PrometheusExporter(server);
            metrics = exporter;
        }
        return exporter;
    }

    /** Returns the resources that are full. Writes nothing, so it completes while the disk is full or slow. */
    public CompletionStage<List<ResourceShortage>> shortages() {
        return sequencer.query(server::shortages);
    }

    /** Returns the warnings of limits of records. Those of other identities need the role to see the server. */
    public CompletionStage<Object> recordWarnings(Caller caller) {
        return sequencer
                .query(server::nearLimits)
                .thenApply(near -> new Views.RecordWarnings(
                        System.currentTimeMillis(),
                        near.stream()
                                .filter(limit -> limit.identity().isEmpty()
                                        || limit.identity().equals(caller.name())
                                        || caller.maySeeServer())
                                .map(RecordLimit::warning)
                                .toList()));
    }

    /** Completes if the server can confirm a change now. */
    public CompletionStage<Event.Reply> confirmChange() {
        return gate.confirmChange();
    }

    private void require(Caller caller, Operation operation, String name) {
        if (!operation.isAllowed(caller, name)) {
            throw new RequestDeniedException(gate.notAllowed(caller, operation, name));
        }
    }

    // ------------------------------------------------------------------------------------------ searching

    private static Stream<LockSummary> visible(Caller caller, IncrementalLockCopy all) {
        return caller.maySeeServer() ? all.stream() : all.stream().filter(lock -> caller.maySeeLock(lock.name()));
    }

    private Stream<Views.Lock> view(LockMachine machine, LockSummary lock, int maxHolders, int maxWaiters) {
        return machine.lock(lock.name(), maxHolders, maxWaiters).stream()
                .map(view -> Views.Lock.of(labelFormat, view, lock.waitedSeconds()));
    }

    private static <T> Predicate<T> matches(String text, Function<T, String> searchedText) {
        String requested = text.toLowerCase(Locale.ROOT);
        return requested.isEmpty()
                ? all -> true
                : each -> searchedText.apply(each).toLowerCase(Locale.ROOT).contains(requested);
    }

    /** Returns the first elements in an order. Sorts only these, because there may be very many. */
    static <T> List<T> first(Stream<T> all, Comparator<T> order, int limit) {
        PriorityQueue<T> best = new PriorityQueue<>(order.reversed());
        all.forEach(each -> {
            if (best.size() < limit) {
                best.add(each);
            } else if (order.compare(each, best.element()) < 0) {
                best.remove();
                best.add(each);
            }
        });
        List<T> sorted = new ArrayList<>(best);
        sorted.sort(order);
        return sorted;
    }

    private static <T> List<T> page(List<T> sorted, int page) {
        int from = Math.min(sorted.size(), (page - 1) * PAGE_SIZE);
        // A copy, because a view would keep all earlier pages.
        return List.copyOf(sorted.subList(from, Math.min(sorted.size(), from + PAGE_SIZE)));
    }
}

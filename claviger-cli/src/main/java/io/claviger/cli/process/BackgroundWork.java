package io.claviger.cli.process;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The processes that a command has left behind, except for its daemons. A daemon has left the caller's session, as with
 * {@code setsid}, or ignores HUP, as with {@code nohup}. If the caller ignores HUP, every process inherits that, so only
 * the session counts. A process whose parent still runs is what its parent is.
 *
 * <p>A process becomes a daemon only after its start, which can be after the command's end. So ask repeatedly. Without
 * {@code /proc}, work cannot be told from a daemon, and there is none. Not thread-safe.
 */
public final class BackgroundWork {
    private static final int MAX_NAMED = 5;

    private final ProcessTree tree;
    private final boolean inheritsIgnoredHup;
    private final Optional<Integer> session = ProcFsReader.stat("self").map(ProcFsReader.Stat::session);

    /** The work of the last search, without the processes whose parent it has found too. */
    private List<ProcessHandle> workers = List.of();

    /** The daemons of the last search, and their descendants since. */
    private final Set<ProcessHandle> daemons = new HashSet<>();

    private boolean hasEnded;

    BackgroundWork(CommandProcess command) {
        tree = command.tree();
        inheritsIgnoredHup = command.inheritsIgnoredHup();
        Optional<List<Long>> orphans = command.orphans();
        hasEnded = session.isEmpty() || orphans.filter(List::isEmpty).isPresent();
        // These may have cleared or overwritten their environment, which has the mark.
        orphans.orElse(List.of()).stream()
                .flatMap(pid -> ProcessHandle.of(pid).stream())
                .filter(orphan -> !isDaemon(orphan))
                .forEach(tree::add);
    }

    /** Returns whether any work runs. It searches all processes only when the work that it knows has ended. */
    public boolean isRunning() {
        if (!hasEnded && workers.stream().noneMatch(worker -> ProcessTree.isRunning(worker) && !isDaemon(worker))) {
            search();
            if (workers.isEmpty()) {
                search(); // A process may start during the first search.
            }
            hasEnded = workers.isEmpty();
        }
        return !hasEnded;
    }

    /** A process that has just ended counts as work, so that another search looks for its children. */
    private void search() {
        List<ProcessHandle> running = tree.running();
        Set<Long> ids = running.stream().map(ProcessHandle::pid).collect(Collectors.toSet());
        List<ProcessHandle> orphans = running.stream()
                .filter(process -> stat(process)
                        .filter(stat -> ids.contains(stat.parent()))
                        .isEmpty())
                .toList();
        daemons.clear();
        orphans.stream().filter(this::isDaemon).forEach(daemons::add);
        workers = orphans.stream().filter(orphan -> !daemons.contains(orphan)).toList();
    }

    private boolean isDaemon(ProcessHandle process) {
        return stat(process)
                .filter(stat -> !session.equals(Optional.of(stat.session()))
                        || (!inheritsIgnoredHup && stat.ignores(Signals.Kind.HUP.number())))
                .isPresent();
    }

    private static Optional<ProcFsReader.Stat> stat(ProcessHandle process) {
        return ProcFsReader.stat(Long.toString(process.pid()));
    }

    /** Returns the ids and the programs of the first few workers, as in {@code 4711 (rsync)}. */
    public String describe() {
        return workers.stream()
                .filter(ProcessTree::isRunning)
                .limit(MAX_NAMED)
                .map(worker -> worker.pid()
                        + ProcFsReader.firstArgument(worker.pid())
                                .map(program -> " (" + OneLineEscaper.of(program) + ")")
                                .orElse(""))
                .collect(Collectors.joining(", "));
    }

    /** Decides for good which processes are daemons. Call it before {@link #running}. */
    public void identifyDaemons() {
        search();
    }

    /** Returns all processes of the command that run now, except for the daemons and their descendants. */
    public List<ProcessHandle> running() {
        List<ProcessHandle> running = withoutDaemons(tree.running());
        // A process may start during the first search.
        return running.isEmpty() ? withoutDaemons(tree.running()) : running;
    }

    private List<ProcessHandle> withoutDaemons(List<ProcessHandle> running) {
        // A child can come before its parent.
        for (boolean hasGrown = !daemons.isEmpty(); hasGrown; ) {
            hasGrown = daemons.addAll(running.stream()
                    .filter(process ->
                            process.parent().filter(daemons::contains).isPresent())
                    .toList());
        }
        return running.stream().filter(process -> !daemons.contains(process)).toList();
    }
}

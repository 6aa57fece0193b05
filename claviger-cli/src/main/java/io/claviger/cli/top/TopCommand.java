package io.claviger.cli.top;

import io.claviger.UnavailableException;
import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.MySqlBackend;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.Terminal.Size;
import io.claviger.cli.top.TopView.Line;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** {@code claviger top}: shows the rates and the busiest locks of a server, and keeps them up to date. */
@CommandDefinition(
        name = "top",
        header = {"Watch the busiest locks and the load of a server; q quits.", ""},
        usage = "claviger top [options]",
        description = "For MySQL and MariaDB, it shows the locks without the load.")
public final class TopCommand extends AdminCommand {
    private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

    /** The size of a view if there is no terminal. */
    private static final Size PRINTED = new Size(24, 120);

    @Option(name = "--interval", label = "1s", description = "the time between two views")
    private Duration interval = Duration.ofSeconds(1);

    @Option(name = "--once", description = "print one view and end")
    private boolean once;

    TopCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() throws InterruptedException {
        Optional<String> database =
                backend() instanceof MySqlBackend mysql ? Optional.of(mysql.describe()) : Optional.empty();
        if (database.isEmpty()) {
            refuseDatabase("Use: watch claviger ls");
        }
        if (interval.compareTo(MIN_INTERVAL) < 0) {
            throw new BadOptionException(
                    "--interval",
                    Durations.format(interval) + " is too short. The minimum is " + Durations.format(MIN_INTERVAL));
        }
        Optional<Size> terminal = Terminal.size(context.environment());
        BlockingQueue<TopLoopAction> actions = new LinkedBlockingQueue<>();
        try (RemoteAdmin admin = open()) {
            TopView view = new TopView(admin, database, serverOption(), Terminal.isAscii(context.environment()));
            context.signals().accept(signal -> end(TopLoopAction.of(signal), actions, admin));
            if (once) {
                view.refresh();
                Optional<Integer> signalled = await(actions, interval);
                view.refresh();
                print(view.lines(terminal.map(TopCommand::withPrompt).orElse(PRINTED), false));
                return signalled.orElse(0);
            }
            return terminal.isPresent() ? onScreen(view, admin, actions) : printed(view, actions, interval);
        }
    }

    /**
     * Wakes the main thread. To end the command, also closes the client, because the main thread may wait for a
     * response.
     */
    private static void end(TopLoopAction action, BlockingQueue<TopLoopAction> actions, RemoteAdmin admin) {
        actions.add(action);
        if (action.status().isPresent()) {
            admin.close();
        }
    }

    private int onScreen(TopView view, RemoteAdmin admin, BlockingQueue<TopLoopAction> actions)
            throws InterruptedException {
        boolean coloured = context.environment().getOrDefault("NO_COLOR", "").isEmpty()
                && !"dumb".equals(context.environment().get("TERM"));
        try (TopScreen screen = new TopScreen(out(), coloured, () -> actions.add(TopLoopAction.REDRAW))) {
            TopKeyReader.read(key -> end(view.press(key), actions, admin));
            long next = System.nanoTime();
            while (true) {
                if (next - System.nanoTime() <= 0) {
                    refresh(view);
                    next = System.nanoTime() + interval.toNanos();
                }
                Size size = Terminal.size(context.environment()).orElse(PRINTED);
                screen.show(view.lines(size, true), size.columns());
                TopLoopAction action = actions.poll(next - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (action != null && action.status().isPresent()) {
                    return action.status().get();
                }
                next = action != null && action.refresh() ? System.nanoTime() : next;
            }
        }
    }

    private int printed(TopView view, BlockingQueue<TopLoopAction> actions, Duration time) throws InterruptedException {
        refresh(view);
        while (true) {
            Optional<Integer> status = await(actions, time);
            if (status.isPresent()) {
                return status.get();
            }
            refresh(view);
            print(view.lines(PRINTED, false));
            out().println();
            if (out().checkError()) {
                return 0;
            }
        }
    }

    /**
     * Refreshes the view. If the server is unavailable, the view stays and shows the problem, because the server may
     * come back.
     */
    private static void refresh(TopView view) {
        try {
            view.refresh();
        } catch (UnavailableException unavailable) {
            view.markUnavailable(String.valueOf(unavailable.getMessage()));
        }
    }

    private static Optional<Integer> await(BlockingQueue<TopLoopAction> actions, Duration time)
            throws InterruptedException {
        TopLoopAction action = actions.poll(time.toMillis(), TimeUnit.MILLISECONDS);
        return action == null ? Optional.empty() : action.status();
    }

    private static Size withPrompt(Size size) {
        return new Size(size.rows() - 1, size.columns());
    }

    private void print(List<Line> lines) {
        lines.forEach(line -> out().println(line.text()));
        out().flush();
    }
}

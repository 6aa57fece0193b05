package io.claviger.cli.top;

import io.claviger.UnavailableException;
import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.Terminal.Size;
import io.claviger.cli.top.TopView.Line;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.Durations;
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
        usage = "claviger top [options]")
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
        refuseDatabase("Use: watch claviger ls");
        if (interval.compareTo(MIN_INTERVAL) < 0) {
            throw new BadOptionException(
                    "--interval",
                    Durations.format(interval) + " is too short. The minimum is " + Durations.format(MIN_INTERVAL));
        }
        Optional<Size> terminal = Terminal.size(context.environment());
        BlockingQueue<Wake> wakes = new LinkedBlockingQueue<>();
        try (RemoteAdmin admin = open()) {
            TopView view = new TopView(admin, serverOption(), Terminal.isAscii(context.environment()));
            context.signals().accept(signal -> end(Wake.of(signal), wakes, admin));
            if (once) {
                view.look();
                Optional<Integer> signalled = await(wakes, interval);
                view.look();
                print(view.lines(terminal.map(TopCommand::withPrompt).orElse(PRINTED), false));
                return signalled.orElse(0);
            }
            return terminal.isPresent() ? onScreen(view, admin, wakes) : printed(view, wakes, interval);
        }
    }

    /**
     * Wakes the main thread. To end the command, also closes the client, because the main thread may wait for an
     * answer.
     */
    private static void end(Wake wake, BlockingQueue<Wake> wakes, RemoteAdmin admin) {
        wakes.add(wake);
        if (wake.status().isPresent()) {
            admin.close();
        }
    }

    private int onScreen(TopView view, RemoteAdmin admin, BlockingQueue<Wake> wakes) throws InterruptedException {
        boolean coloured = context.environment().getOrDefault("NO_COLOR", "").isEmpty()
                && !"dumb".equals(context.environment().get("TERM"));
        try (TopScreen screen = new TopScreen(out(), coloured, () -> wakes.add(Wake.REDRAW))) {
            TopKeys.read(key -> end(view.press(key), wakes, admin));
            long next = System.nanoTime();
            while (true) {
                if (next - System.nanoTime() <= 0) {
                    look(view);
                    next = System.nanoTime() + interval.toNanos();
                }
                Size size = Terminal.size(context.environment()).orElse(PRINTED);
                screen.show(view.lines(size, true), size.columns());
                Wake wake = wakes.poll(next - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (wake != null && wake.status().isPresent()) {
                    return wake.status().get();
                }
                next = wake != null && wake.look() ? System.nanoTime() : next;
            }
        }
    }

    private int printed(TopView view, BlockingQueue<Wake> wakes, Duration time) throws InterruptedException {
        look(view);
        while (true) {
            Optional<Integer> status = await(wakes, time);
            if (status.isPresent()) {
                return status.get();
            }
            look(view);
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
    private static void look(TopView view) {
        try {
            view.look();
        } catch (UnavailableException away) {
            view.away(String.valueOf(away.getMessage()));
        }
    }

    private static Optional<Integer> await(BlockingQueue<Wake> wakes, Duration time) throws InterruptedException {
        Wake wake = wakes.poll(time.toMillis(), TimeUnit.MILLISECONDS);
        return wake == null ? Optional.empty() : wake.status();
    }

    private static Size withPrompt(Size size) {
        return new Size(size.rows() - 1, size.columns());
    }

    private void print(List<Line> lines) {
        lines.forEach(line -> out().println(line.text()));
        out().flush();
    }
}

package io.claviger.cli.top;

import io.claviger.cli.admin.ListLocksCommand;
import io.claviger.cli.admin.WhyLockedCommand;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.Terminal.Size;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.LockPage;
import io.claviger.client.RemoteAdmin.ServerStatus;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The data that {@code top} shows about a server, as lines. One thread reads the data, another one handles keys. */
final class TopView {
    /** The kind of a line, which decides its colour. */
    enum LineStyle {
        TITLE,
        FIGURES,
        TROUBLE,
        HEADER,
        ROW,
        WAITED_FOR,
        REVOKED,
        SELECTED,
        FOOTER
    }

    record Line(LineStyle style, String text) {}

    /** The lines that are not locks. */
    private static final int OTHER_LINES = 7;

    /**
     * The limit for the number of locks, and again for the later ones with waiters. Reading more of them each second would
     * burden the server.
     */
    private static final int MAX_NAMES = 5_000;

    private static final int HISTORY = 12;
    private static final int GAUGE = 12;
    private static final String BARS = "▁▂▃▄▅▆▇█";

    private final RemoteAdmin admin;
    private final Optional<String> database;
    private final String serverOption;
    private final boolean ascii;
    private final Deque<Double> commandRates = new ArrayDeque<>();
    private final Deque<Double> grantRates = new ArrayDeque<>();
    private @Nullable ServerStatus status;
    private long refreshedNanos;
    private final TopLockList list = new TopLockList();
    private volatile Optional<String> explainedName = Optional.empty();
    private List<String> explanation = List.of();
    private boolean partial;
    private String lastError = "";

    /**
     * @param database the name of a database, which has no rates and no heap; empty for a server
     * @param ascii whether the terminal shows ASCII only
     */
    TopView(RemoteAdmin admin, Optional<String> database, String serverOption, boolean ascii) {
        this.admin = admin;
        this.database = database;
        this.serverOption = serverOption;
        this.ascii = ascii;
    }

    /**
     * Reads the current state of the server. <b>Blocks</b> until the server responds.
     *
     * @throws io.claviger.ClavigerException if the server does not respond
     */
    void refresh() {
        ServerStatus next = admin.status();
        long now = System.nanoTime();
        ServerStatus last = status;
        // After a restart of the server, the old counters cannot be compared.
        if (last != null && next.uptime().compareTo(last.uptime()) >= 0) {
            double seconds = (now - refreshedNanos) / 1e9;
            keep(commandRates, (next.lastIndex() - last.lastIndex()) / seconds);
            keep(grantRates, (next.lastToken() - last.lastToken()) / seconds);
        }
        status = next;
        refreshedNanos = now;
        List<Lock> found = new ArrayList<>();
        partial = addPages(found, after -> Optional.of(admin.locks("", after, RemoteAdmin.MAX_PAGE)));
        if (partial && found.stream().mapToLong(Lock::waiting).sum() < next.waiters()) {
            var unused = addPages(found, after -> admin.contendedLocks(after, RemoteAdmin.MAX_PAGE));
        }
        Optional<String> requestedName = explainedName;
        List<String> reasons = requestedName
                .map(name -> admin.lock(name)
                        .map(report -> WhyLockedCommand.sentences(report, serverOption))
                        .orElseGet(() -> List.of(TerminalText.of(name) + " is free")))
                .orElse(List.of());
        synchronized (this) {
            list.use(found);
            explanation = explainedName.equals(requestedName) ? reasons : explanation;
        }
        lastError = "";
    }

    /** Adds the locks that follow those in a list, up to the limit. Returns whether any are left. */
    private static boolean addPages(List<Lock> found, Function<String, Optional<LockPage>> pageAfter) {
        boolean more = true;
        for (int end = found.size() + MAX_NAMES; more && found.size() < end; ) {
            Optional<LockPage> page = pageAfter.apply(
                    found.isEmpty() ? "" : found.get(found.size() - 1).name());
            page.ifPresent(read -> found.addAll(read.locks()));
            more = page.filter(LockPage::more).isPresent();
        }
        return more;
    }

    /** Handles a key, and returns the next step. */
    synchronized TopLoopAction press(int key) {
        if (key == 'q' && !list.isTyping()) {
            return TopLoopAction.QUIT;
        }
        if (explainedName.isPresent()) {
            explainedName = Optional.empty();
            explanation = List.of();
        } else if (key == TopKeyReader.ENTER && !list.isTyping()) {
            explainedName = list.selectedLock().map(Lock::name);
            return TopLoopAction.REFRESH;
        } else {
            list.press(key);
        }
        return TopLoopAction.REDRAW;
    }

    /** Records that the server did not respond. The view keeps the old data and shows the problem. */
    void markUnavailable(String problem) {
        lastError = "NO RESPONSE, retrying: " + TerminalText.of(problem);
    }

    /**
     * Returns the view. The lines fit into the size.
     *
     * @param keys whether the user can press keys
     */
    synchronized List<Line> lines(Size size, boolean keys) {
        List<Line> lines = new ArrayList<>();
        List<String> header = header(size.columns());
        for (int i = 0; i < header.size(); i++) {
            lines.add(new Line(
                    i == 0 ? LineStyle.TITLE : i == header.size() - 1 ? LineStyle.TROUBLE : LineStyle.FIGURES,
                    header.get(i)));
        }
        int rows = Math.max(0, size.rows() - OTHER_LINES);
        if (explainedName.isPresent()) {
            lines.add(new Line(LineStyle.HEADER, "why " + TerminalText.of(explainedName.get())));
            explanation.stream()
                    .flatMap(sentence -> TerminalText.wrap(sentence, size.columns()).stream())
                    .limit(rows)
                    .forEach(text -> lines.add(new Line(LineStyle.ROW, text)));
        } else {
            addTable(lines, size.columns(), rows, keys);
        }
        lines.add(new Line(LineStyle.FOOTER, footer(rows, keys)));
        return lines.stream()
                .limit(size.rows())
                .map(line -> new Line(line.style(), fit(line.text(), size)))
                .toList();
    }

    private void addTable(List<Line> lines, int columns, int rows, boolean keys) {
        int first = Math.max(0, list.selected() - rows + 1);
        List<Lock> visible = list.shown().stream().skip(first).limit(rows).toList();
        TablePrinter table = ListLocksCommand.table(columns);
        visible.forEach(lock -> table.add(ListLocksCommand.row(lock)));
        List<String> texts = table.lines();
        lines.add(new Line(LineStyle.HEADER, texts.get(0)));
        for (int i = 0; i < visible.size(); i++) {
            boolean isSelected = keys && first + i == list.selected();
            lines.add(new Line(isSelected ? LineStyle.SELECTED : styleOf(visible.get(i)), texts.get(i + 1)));
        }
    }

    private static LineStyle styleOf(Lock lock) {
        if (lock.holders().stream().anyMatch(Claim::revoked)) {
            return LineStyle.REVOKED;
        }
        return lock.waiting() > 0 ? LineStyle.WAITED_FOR : LineStyle.ROW;
    }

    /** Cuts a line to the width of the terminal, and replaces characters that the terminal cannot show. */
    private String fit(String line, Size size) {
        String cut = TerminalText.cut(line, size.columns());
        return ascii ? TerminalText.ascii(cut) : cut;
    }

    private List<String> header(int columns) {
        ServerStatus now = status;
        String place = TerminalText.of(database.orElse(admin.server().toString()));
        if (now == null) {
            return List.of("claviger " + place, "", "", "", lastError);
        }
        String clock = LocalTime.now(ZoneId.systemDefault())
                .truncatedTo(ChronoUnit.SECONDS)
                .format(DateTimeFormatter.ISO_LOCAL_TIME);
        String title = "claviger " + TerminalText.of(now.version()) + "  " + place + "  "
                + TerminalText.of(now.durability()) + "  up " + LockFormatter.age(now.uptime());
        String first = TerminalText.padRight(title, columns - clock.length()) + clock;
        String locks = count("locks", now.locks()) + count("waiters", now.waiters());
        String holders = count("holders", now.holders()) + count("sessions", now.sessions());
        if (database.isPresent()) {
            return List.of(first, locks, holders, "", lastError);
        }
        String connections = now.fronts().stream()
                .map(front -> TerminalText.of(front.name()) + " " + LockFormatter.number(front.connections()))
                .collect(Collectors.joining("  "));
        return List.of(
                first,
                rate("commands/s", commandRates) + locks,
                rate("grants/s", grantRates) + holders,
                TerminalText.padRight("heap", 11) + gauge(now) + "   connections " + connections,
                lastError);
    }

    private String footer(int rows, boolean keys) {
        if (explainedName.isPresent()) {
            return "q: quit   any other key: back";
        }
        if (list.isTyping()) {
            return "filter: " + TerminalText.of(list.filter()) + "_   Enter: done   Esc: all locks";
        }
        int all = list.shown().size();
        String names = LockFormatter.counted(all, "name");
        String shown = (partial ? "incomplete: " : "")
                + (all == 0 ? "no lock" : (rows < all ? rows + " of " + names : names) + " by " + list.order())
                + (list.filter().isEmpty() ? "" : " with '" + TerminalText.of(list.filter()) + "'");
        return keys ? "↑↓ Enter: why   s: sort   /: filter   q: quit   " + shown : shown;
    }

    private static String rate(String title, Deque<Double> rates) {
        String now = rates.isEmpty() ? "-" : LockFormatter.number(Math.round(rates.getLast()));
        return TerminalText.padRight(title, 11) + TerminalText.padLeft(now, 10) + "  " + sparkline(rates) + "   ";
    }

    private static String count(String title, long number) {
        return TerminalText.padRight(title, 9) + TerminalText.padLeft(LockFormatter.number(number), 9) + "  ";
    }

    /**
     * Draws the latest rates as bars, with the newest at the right end. The highest bar is the greatest of these rates.
     */
    private static String sparkline(Deque<Double> rates) {
        double greatest = rates.stream().mapToDouble(Double::doubleValue).max().orElse(0);
        String bars = rates.stream()
                .map(rate -> {
                    int height = greatest <= 0 ? 0 : (int) Math.round(rate / greatest * (BARS.length() - 1));
                    return BARS.substring(height, height + 1);
                })
                .collect(Collectors.joining());
        return TerminalText.padLeft(bars, HISTORY);
    }

    private static String gauge(ServerStatus now) {
        double share = now.heapMax() <= 0 ? 0 : Math.min(1, (double) now.heapUsed() / now.heapMax());
        int full = (int) Math.round(share * GAUGE);
        String text = LockFormatter.mebibytes(now.heapUsed());
        return TerminalText.padLeft(text, 10) + "  " + "█".repeat(full) + "░".repeat(GAUGE - full)
                + String.format(Locale.ROOT, " %3d%%", Math.round(share * 100));
    }

    private static void keep(Deque<Double> rates, double rate) {
        rates.addLast(Math.max(0, rate));
        if (rates.size() > HISTORY) {
            rates.removeFirst();
        }
    }
}

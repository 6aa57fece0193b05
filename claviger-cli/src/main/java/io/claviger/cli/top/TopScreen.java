package io.claviger.cli.top;

import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.process.Signals;
import io.claviger.cli.top.TopView.Line;
import io.claviger.cli.top.TopView.LineStyle;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The terminal while {@code top} runs. Uses the alternate screen without a cursor. A shutdown hook restores the terminal
 * even after a signal.
 */
final class TopScreen implements AutoCloseable {
    private static final String ESC = "\u001b[";

    /**
     * Alternate screen, no cursor, no line wrapping. Without wrapping, a line that is too wide cannot push other lines
     * down.
     */
    private static final String ENTER = ESC + "?1049h" + ESC + "?25l" + ESC + "?7l";

    private static final String LEAVE = ESC + "?7h" + ESC + "?25h" + ESC + "?1049l";

    /** Terminals that support these sequences show a frame only when it is complete. */
    private static final String BEGIN_FRAME = ESC + "?2026h" + ESC + "H";

    private static final String END_FRAME = ESC + "?2026l";
    /**
     * Both sequences are sent before a line. After a line that fills the whole row, they would erase its last
     * character.
     */
    private static final String CLEAR_LINE = ESC + "K";

    private static final String CLEAR_REST = ESC + "J";
    private static final String PLAIN = ESC + "0m";
    private static final String BOLD = ESC + "1m";
    private static final String DIM = ESC + "2m";
    private static final String REVERSE = ESC + "7m";
    private static final String RED = ESC + "31m";
    private static final String YELLOW = ESC + "33m";
    private static final String CYAN = ESC + "36m";

    private final PrintWriter out;
    private final boolean coloured;
    private final Optional<String> before = Terminal.raw();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Thread hook = new Thread(this::leave, "restore-terminal");

    TopScreen(PrintWriter out, boolean coloured, Runnable resized) {
        this.out = out;
        this.coloured = coloured;
        Runtime.getRuntime().addShutdownHook(hook);
        out.print(ENTER);
        out.flush();
        Signals.onResize(resized);
    }

    /** Draws a view over the previous one, in a single write. */
    void show(List<Line> lines, int columns) {
        StringBuilder frame = new StringBuilder(BEGIN_FRAME);
        for (int i = 0; i < lines.size(); i++) {
            frame.append(i == 0 ? "" : "\r\n")
                    .append(i == lines.size() - 1 ? CLEAR_REST : CLEAR_LINE)
                    .append(styled(lines.get(i), columns));
        }
        out.print(frame.append(END_FRAME));
        out.flush();
    }

    @Override
    public void close() {
        leave();
    }

    private void leave() {
        if (closed.compareAndSet(false, true)) {
            out.print(LEAVE);
            out.flush();
            before.ifPresent(Terminal::restore);
        }
    }

    private String styled(Line line, int columns) {
        String text = line.text();
        if (!coloured) {
            return line.style() == LineStyle.SELECTED ? REVERSE + text + PLAIN : text;
        }
        return switch (line.style()) {
            case TITLE -> BOLD + text + PLAIN;
            case FIGURES -> CYAN + text + PLAIN;
            case TROUBLE, REVOKED -> RED + text + PLAIN;
            case HEADER -> BOLD + text + PLAIN;
            case ROW -> text;
            case WAITED_FOR -> YELLOW + text + PLAIN;
            case SELECTED -> REVERSE + TerminalText.padRight(text, columns) + PLAIN;
            case FOOTER -> DIM + text + PLAIN;
        };
    }
}

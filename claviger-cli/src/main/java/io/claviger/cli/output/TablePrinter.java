package io.claviger.cli.output;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Prints rows under aligned columns. It prints page by page, so that a long listing needs little memory. The first page
 * sets the widths of the columns. Not thread-safe.
 */
public final class TablePrinter {
    /** The width for output that is not a terminal. No column is cut. */
    public static final int UNLIMITED = Integer.MAX_VALUE;

    private static final int PAGE_ROWS = 1_000;
    private static final int MIN_WIDTH = 8;

    /** Other columns are cut before the first one is narrower than this. It has the names. */
    private static final int NAME_WIDTH = 40;

    private static final String GAP = "  ";

    /** The alignment of a column. */
    public enum Align {
        /** Left-aligned, and never cut. */
        LEFT,
        /** Right-aligned, and never cut. */
        RIGHT,
        /** Left-aligned, and cut if the terminal is too narrow. */
        CUT,
        /** Like {@link #CUT}, but loses its beginning. A holder ends with its host. */
        CUT_START
    }

    public record Column(String title, Align align) {}

    /** Thrown if the reader of the output has closed it. */
    public static final class OutputClosedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public OutputClosedException() {
            super("the output is closed", null, false, false);
        }
    }

    private final List<Column> columns;
    private final int terminalWidth;
    private final List<String[]> page = new ArrayList<>();
    private final StringBuilder text = new StringBuilder();
    private int[] widths = {};

    public TablePrinter(List<Column> columns, int terminalWidth) {
        this.columns = List.copyOf(columns);
        this.terminalWidth = terminalWidth;
    }

    /** Adds a row and escapes its texts. Prints the page if it is full. */
    public void add(PrintWriter out, List<String> cells) {
        add(cells);
        if (page.size() == PAGE_ROWS) {
            print(out);
        }
    }

    /** Adds a row and escapes its texts. {@link #lines} returns the row. */
    public void add(List<String> cells) {
        String[] row = new String[cells.size()];
        for (int i = 0; i < row.length; i++) {
            row[i] = TerminalText.of(cells.get(i));
        }
        page.add(row);
    }

    /** Returns whether no row waits to be printed. */
    public boolean isEmpty() {
        return page.isEmpty();
    }

    /** Prints the remaining rows. Returns whether the table has any row. */
    public boolean finish(PrintWriter out) {
        if (!page.isEmpty()) {
            print(out);
        }
        return widths.length > 0;
    }

    /** Returns the rows that were added since the last call. The first call also returns the header. */
    public List<String> lines() {
        return takeText().lines().toList();
    }

    /** Returns those rows as one text. No cell has a line break, because it is escaped. */
    private String takeText() {
        text.setLength(0);
        if (widths.length == 0) {
            List<String> titles = columns.stream().map(Column::title).toList();
            widths = fit(titles);
            appendLine(titles.toArray(String[]::new));
        }
        page.forEach(this::appendLine);
        page.clear();
        return text.toString();
    }

    private void print(PrintWriter out) {
        out.print(takeText());
        out.flush();
        if (out.checkError()) {
            throw new OutputClosedException();
        }
    }

    private int[] fit(List<String> titles) {
        int[] fitted = IntStream.range(0, columns.size())
                .map(i -> Math.max(
                        TerminalText.width(titles.get(i)),
                        page.stream()
                                .mapToInt(row -> TerminalText.width(row[i]))
                                .max()
                                .orElse(0)))
                .toArray();
        long excess = IntStream.of(fitted).asLongStream().sum() + GAP.length() * (columns.size() - 1L) - terminalWidth;
        for (; excess > 0; excess--) {
            int widest = widestToCut(fitted, NAME_WIDTH);
            widest = widest < 0 ? widestToCut(fitted, MIN_WIDTH) : widest;
            if (widest < 0) {
                break;
            }
            fitted[widest]--;
        }
        return fitted;
    }

    private int widestToCut(int[] fitted, int firstWidth) {
        int widest = -1;
        for (int i = 0; i < fitted.length; i++) {
            Align align = columns.get(i).align();
            boolean cuttable =
                    (align == Align.CUT || align == Align.CUT_START) && fitted[i] > (i == 0 ? firstWidth : MIN_WIDTH);
            if (cuttable && (widest < 0 || fitted[i] > fitted[widest])) {
                widest = i;
            }
        }
        return widest;
    }

    private void appendLine(String[] cells) {
        int start = text.length();
        int blanks = 0;
        for (int i = 0; i < cells.length; i++) {
            Align align = columns.get(i).align();
            String cell = terminalWidth == UNLIMITED ? cells[i] : cut(cells[i], align, widths[i]);
            int padding = Math.max(0, widths[i] - TerminalText.width(cell));
            blanks += align == Align.RIGHT ? padding : 0;
            if (!cell.isEmpty()) {
                text.append(" ".repeat(blanks)).append(cell);
                blanks = 0;
            }
            blanks += (align == Align.RIGHT ? 0 : padding) + GAP.length();
        }
        while (text.length() > start && Character.isWhitespace(text.charAt(text.length() - 1))) {
            text.setLength(text.length() - 1);
        }
        text.append(System.lineSeparator());
    }

    private static String cut(String text, Align align, int width) {
        return switch (align) {
            case LEFT, RIGHT -> text;
            case CUT -> TerminalText.cut(text, width);
            case CUT_START -> TerminalText.cutStart(text, width);
        };
    }
}

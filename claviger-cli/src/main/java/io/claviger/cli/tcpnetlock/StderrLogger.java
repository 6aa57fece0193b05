package io.claviger.cli.tcpnetlock;

import io.claviger.cli.argparse.ArgParser;
import java.io.PrintStream;
import java.util.function.Consumer;

/**
 * Writes to standard error as the original tools do: log lines {@code LEVEL:logger:message}, by default from WARNING
 * on, and plain lines for the user.
 */
final class StderrLogger {
    private enum Level {
        DEBUG,
        INFO,
        WARNING
    }

    private final Consumer<String> printer;
    private final String logger;
    private final Level threshold;

    private StderrLogger(Consumer<String> printer, String logger, Level threshold) {
        this.printer = printer;
        this.logger = logger;
        this.threshold = threshold;
    }

    /** Creates a logger. {@code --debug} and {@code --info} set its level; {@code --debug} wins. */
    static StderrLogger of(Consumer<String> printer, String logger, ArgParser args) {
        Level threshold = args.has("--debug") ? Level.DEBUG : args.has("--info") ? Level.INFO : Level.WARNING;
        return new StderrLogger(printer, logger, threshold);
    }

    /** Returns a printer that writes each line at once. */
    static Consumer<String> printerOf(PrintStream err) {
        return line -> {
            err.println(line);
            err.flush();
        };
    }

    void debug(String message) {
        log(Level.DEBUG, message);
    }

    void info(String message) {
        log(Level.INFO, message);
    }

    /** Prints an error in the form of a log line, regardless of the level. */
    void logError(String message) {
        line("ERROR:" + logger + ":" + message);
    }

    /** Warns that the server has not confirmed the release of a lock. */
    void unconfirmedRelease(String lockName, String problem) {
        line("WARNING: the release of the lock '" + lockName + "' was not confirmed: " + problem);
    }

    /** Prints a plain line, regardless of the level. */
    void line(String text) {
        printer.accept(text);
    }

    private void log(Level level, String message) {
        if (level.compareTo(threshold) >= 0) {
            line(level + ":" + logger + ":" + message);
        }
    }
}

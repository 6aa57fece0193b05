package io.claviger.cli.watch;

import io.claviger.watch.WatchFailureLogger;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Turns the log of watches into lines of the command, until it is closed. The command reports a watch's failure itself. */
final class WatchLogHandler extends Handler implements AutoCloseable {
    private final Logger logger = Logger.getLogger(WatchFailureLogger.NAME);
    private final Consumer<String> lines;

    private WatchLogHandler(Consumer<String> lines) {
        this.lines = lines;
    }

    static WatchLogHandler to(Consumer<String> lines) {
        WatchLogHandler warnings = new WatchLogHandler(lines);
        warnings.logger.setUseParentHandlers(false);
        warnings.logger.addHandler(warnings);
        return warnings;
    }

    @Override
    public void publish(LogRecord entry) {
        if (entry.getThrown() == null) {
            lines.accept(entry.getMessage());
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
    }
}

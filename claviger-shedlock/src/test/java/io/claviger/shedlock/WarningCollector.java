package io.claviger.shedlock;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Collects the warnings about one lock. Locks that other tests have left behind can cause warnings at any time. */
final class WarningCollector extends Handler implements BeforeEachCallback, AfterEachCallback {
    final BlockingQueue<String> all = new LinkedBlockingQueue<>();

    private final Logger logger = Logger.getLogger("io.claviger.shedlock");
    private final String name;

    WarningCollector(String name) {
        this.name = name;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        logger.addHandler(this);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        logger.removeHandler(this);
    }

    @Override
    public void publish(LogRecord line) {
        if (line.getLevel().equals(Level.WARNING) && line.getMessage().contains("'" + name)) {
            all.add(line.getMessage());
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}

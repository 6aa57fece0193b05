package traffic;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;
import org.springframework.core.NestedExceptionUtils;

/** Collects the lines of the current trace, from any thread. traces.py describes them. */
final class Trace {
    private static final List<String> LINES = new ArrayList<>();

    private Trace() {}

    static synchronized void add(String line) {
        LINES.add(line.replace('\n', ' '));
    }

    static void addFailure(String prefix, Throwable failure) {
        Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
        add(prefix + " " + failure.getClass().getSimpleName() + " # " + failure.getMessage() + " # "
                + root.getClass().getSimpleName());
    }

    /** Returns the lines, and begins the next trace. */
    static synchronized List<String> take() {
        List<String> taken = List.copyOf(LINES);
        LINES.clear();
        return taken;
    }

    /** Sends all logs from the level INFO up, and both streams of the process, into the traces. */
    static void captureOutput() {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        root.setLevel(Level.INFO);
        root.getLoggerContext().getLogger("com.zaxxer.hikari").setLevel(Level.WARN);
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                add("log " + event.getLevel() + " " + event.getLoggerName() + " " + event.getFormattedMessage());
            }
        };
        appender.start();
        root.addAppender(appender);
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
        System.setOut(capturing("stdout"));
        System.setErr(capturing("stderr"));
    }

    private static PrintStream capturing(String name) {
        ByteArrayOutputStream buffer = new ByteArrayOutputStream() {
            @Override
            public void flush() {
                String text = toString(StandardCharsets.UTF_8).strip();
                if (!text.isEmpty()) {
                    add(name + " " + text);
                }
                reset();
            }
        };
        return new PrintStream(buffer, true, StandardCharsets.UTF_8);
    }
}

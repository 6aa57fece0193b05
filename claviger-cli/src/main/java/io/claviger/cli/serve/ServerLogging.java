package io.claviger.cli.serve;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.Layout;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import ch.qos.logback.core.spi.ContextAwareBase;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.claviger.cli.output.JsonPrinter;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/**
 * Configures the log of the servers: lines on standard error, by default from WARN on. This class replaces a
 * configuration file, which would take a good part of the start to parse. Logback finds the class as a service when the
 * first logger is created.
 */
public final class ServerLogging extends ContextAwareBase implements Configurator {
    /** The prefixes of the names of our own loggers. */
    private static final List<String> OURS = List.of("io.claviger", "tcpnetlock");

    /** Creates the configurator. Logback calls this constructor. */
    public ServerLogging() {}

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        install(context, Level.WARN, new PlainLayout());
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /** Switches the log to the format of the original {@code tcpnetlock_server}. */
    public static void useOriginalForm(Level level) {
        install((LoggerContext) LoggerFactory.getILoggerFactory(), level, new PythonStyleLayout());
    }

    /** Switches the log to lines of JSON, in the format of the original {@code ldlm-server}. */
    public static void useJson(Level level) {
        install((LoggerContext) LoggerFactory.getILoggerFactory(), level, new JsonLayout());
    }

    /** Sets the level of the default format. */
    static void usePlainForm(Level level) {
        install((LoggerContext) LoggerFactory.getILoggerFactory(), level, new PlainLayout());
    }

    private static void install(LoggerContext context, Level level, Layout<ILoggingEvent> layout) {
        layout.setContext(context);
        layout.start();
        LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
        encoder.setContext(context);
        encoder.setLayout(new IdRedactingLayout(layout));
        encoder.start();
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setContext(context);
        appender.setTarget(ConsoleTarget.SystemErr.getName());
        appender.setEncoder(encoder);
        appender.addFilter(new StepDownFilter());
        appender.start();
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        root.addAppender(appender);
        // Below WARN, libraries log details for their developers. These include headers, and so passwords.
        root.setLevel(level.isGreaterOrEqual(Level.WARN) ? level : Level.WARN);
        OURS.forEach(ours -> context.getLogger(ours).setLevel(level));
        // An operator wants to know which node is the leader, and since when.
        context.getLogger("io.claviger.server.cluster").setLevel(Level.INFO);
        // A change of the nodes' CA has several steps, and each must have taken effect before the next.
        context.getLogger("io.claviger.server.security.NodeTls").setLevel(Level.INFO);
        // JRaft repeats its warnings for as long as a node is unreachable. The cluster's own logger reports that.
        context.getLogger("com.alipay").setLevel(Level.ERROR);
        // This logger warns of invalid host names in requests. The server responds to them with status 400.
        context.getLogger("org.eclipse.jetty.util.HostPort").setLevel(Level.ERROR);
    }

    /** Hides the secret ids of HTTP requests, because Jetty puts the path into some of its warnings. */
    private static final class IdRedactingLayout extends LayoutBase<ILoggingEvent> {
        private static final Pattern ID = Pattern.compile("(/api/v1/requests/)[A-Za-z0-9_-]+");

        private final Layout<ILoggingEvent> layout;

        IdRedactingLayout(Layout<ILoggingEvent> layout) {
            this.layout = layout;
        }

        @Override
        public String doLayout(ILoggingEvent event) {
            return ID.matcher(layout.doLayout(event)).replaceAll("$1ID");
        }
    }

    /** Writes {@code 2026-11-21T04:07:00.123Z WARN io.claviger.server.X: message}, with a stack trace below it. */
    private static final class PlainLayout extends LayoutBase<ILoggingEvent> {
        @Override
        public String doLayout(ILoggingEvent event) {
            return event.getInstant() + " " + line(event, event.getLevel() + " ", ": ");
        }
    }

    /** Writes {@code LEVEL:logger:message} as Python's basicConfig does, with a stack trace below it. */
    private static final class PythonStyleLayout extends LayoutBase<ILoggingEvent> {
        @Override
        public String doLayout(ILoggingEvent event) {
            String level = event.getLevel().equals(Level.WARN)
                    ? "WARNING"
                    : event.getLevel().toString();
            return line(event, level + ":", ":");
        }
    }

    /** Writes one JSON object a line as Go's slog does: time, level, msg and further attributes. */
    private static final class JsonLayout extends LayoutBase<ILoggingEvent> {
        @Override
        public String doLayout(ILoggingEvent event) {
            JsonObject json = new JsonObject();
            OffsetDateTime time =
                    event.getInstant().atZone(ZoneId.systemDefault()).toOffsetDateTime();
            json.addProperty("time", DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time));
            json.addProperty("level", event.getLevel().toString());
            json.addProperty("msg", event.getFormattedMessage());
            List<KeyValuePair> attributes = event.getKeyValuePairs();
            if (attributes != null) {
                attributes.forEach(attribute -> json.add(attribute.key, value(attribute.value)));
            }
            if (event.getThrowableProxy() != null) {
                json.addProperty("error", ThrowableProxyUtil.asString(event.getThrowableProxy()));
            }
            return JsonPrinter.text(json) + "\n";
        }

        private static JsonElement value(@Nullable Object value) {
            if (value == null) {
                return JsonNull.INSTANCE;
            }
            return value instanceof Number number
                    ? new JsonPrimitive(number)
                    : value instanceof Boolean truth ? new JsonPrimitive(truth) : new JsonPrimitive(value.toString());
        }
    }

    private static String line(ILoggingEvent event, String level, String afterLogger) {
        String line = level + event.getLoggerName() + afterLogger + event.getFormattedMessage() + "\n";
        return event.getThrowableProxy() == null ? line : line + ThrowableProxyUtil.asString(event.getThrowableProxy());
    }
}

package io.claviger.cli.serve;

import ch.qos.logback.classic.Level;
import io.claviger.cli.command.CommandHelp;
import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.options.Option;
import io.claviger.internal.text.StrayCharacters;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code claviger serve} for its log. */
@HelpHeading(CommandHelp.MORE)
final class LogOptions {
    /** The lowest level that the server logs. */
    enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG
    }

    /** Also reads the word of Python and of java.util.logging. */
    public static final class LogLevelConverter implements ITypeConverter<LogLevel> {
        @Override
        public LogLevel convert(String text) {
            String word = StrayCharacters.remove(text);
            return Stream.of(LogLevel.values())
                    .filter(level -> level.name().equalsIgnoreCase(word.equalsIgnoreCase("warning") ? "warn" : word))
                    .findAny()
                    .orElseThrow(() -> new TypeConversionException(
                            StrayCharacters.quoted(word) + " is not one of error, warn, info, debug"));
        }
    }

    private enum LogFormat {
        TEXT,
        JSON
    }

    @Option(
            name = "--log-level",
            label = "warn",
            defaultValue = "warn",
            converter = LogLevelConverter.class,
            description = "log from here on: error, warn (losses), info (jobs), debug")
    private LogLevel level = LogLevel.WARN;

    @Option(
            name = "--log-format",
            label = "text",
            defaultValue = "text",
            description = "text, or json with one object in each line")
    private LogFormat format = LogFormat.TEXT;

    /** Sets up the log. */
    void apply() {
        Level from = Level.valueOf(level.name().toUpperCase(Locale.ROOT));
        if (format == LogFormat.JSON) {
            ServerLogging.useJson(from);
        } else {
            ServerLogging.usePlainForm(from);
        }
    }
}

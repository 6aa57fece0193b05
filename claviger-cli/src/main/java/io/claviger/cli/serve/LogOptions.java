package io.claviger.cli.serve;

import ch.qos.logback.classic.Level;
import io.claviger.cli.command.CommandHelp;
import io.claviger.cli.options.Heading;
import io.claviger.cli.options.Option;
import java.util.Locale;

/** The options of {@code claviger serve} for its log. */
@Heading(CommandHelp.MORE)
final class LogOptions {
    /** From which level on the server logs. */
    private enum Threshold {
        ERROR,
        WARN,
        INFO,
        DEBUG
    }

    private enum Format {
        TEXT,
        JSON
    }

    @Option(
            name = "--log-level",
            label = "warn",
            defaultValue = "warn",
            description = "log from here on: error, warn (losses), info (jobs), debug")
    private Threshold level = Threshold.WARN;

    @Option(
            name = "--log-format",
            label = "text",
            defaultValue = "text",
            description = "text, or json with one object in each line")
    private Format format = Format.TEXT;

    /** Sets up the log. */
    void apply() {
        Level from = Level.valueOf(level.name().toUpperCase(Locale.ROOT));
        if (format == Format.JSON) {
            ServerLogging.useJson(from);
        } else {
            ServerLogging.usePlainForm(from);
        }
    }
}

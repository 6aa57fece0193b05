package io.claviger.cli.serve;

import ch.qos.logback.classic.Level;
import io.claviger.cli.command.CommandHelp;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options of {@code claviger serve} for its log. */
@Command(optionListHeading = CommandHelp.MORE)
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
            names = "--log-level",
            paramLabel = "warn",
            defaultValue = "warn",
            description = "log from here on: error, warn (losses), info (jobs), debug")
    private Threshold level = Threshold.WARN;

    @Option(
            names = "--log-format",
            paramLabel = "text",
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

package io.claviger.cli.serve;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.TerminalText;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Base class of the commands that work on a data directory. If a file cannot be used, a command prints one line and
 * ends with status 1.
 */
abstract class DataDirectoryCommand extends CliCommand {
    @Option(name = "--data-dir", label = "DIR", description = "the data directory (default: ~/.local/state/claviger)")
    Optional<Path> dataDir = Optional.empty();

    @OptionGroup
    final ServerFileOption config = new ServerFileOption();

    @Argument(label = "FILE")
    @SuppressWarnings("NullAway.Init") // CommandSpecFactory sets this field.
    private Path file;

    DataDirectoryCommand(CliContext context) {
        super(context);
    }

    /** Runs the command and returns its exit status. */
    abstract int run(Path file, Path directory) throws IOException, InterruptedException;

    /** Throws a {@code BadOptionException} if the default directory is probably not meant. */
    void checkDefault(Path directory) {}

    @Override
    protected final int run() throws InterruptedException {
        try {
            return run(file, directory());
        } catch (IOException failed) {
            printError(TerminalText.of(describe(failed)));
            return NOTHING;
        }
    }

    /** As for a server, {@code --data-dir} and its variable come before the configuration. */
    private Path directory() {
        Optional<Path> configured = config.file.flatMap(path -> ServerFileOption.directoryIn(path, context));
        if (dataDir.isEmpty() && configured.isPresent()) {
            return configured.get();
        }
        Path directory = DataDirectoryResolver.of(spec, context.environment());
        if (dataDir.isEmpty() && config.file.isEmpty()) {
            ServerFileOption.checkDefault(directory, context);
        }
        if (dataDir.isEmpty()) {
            checkDefault(directory);
        }
        return directory;
    }

    private static String describe(IOException failed) {
        if (failed instanceof NotDirectoryException) {
            return failed.getMessage() + " is not a directory. Choose another one with --data-dir";
        }
        return failed instanceof DirectoryNotEmptyException
                ? failed.getMessage() + " has data already. Move it away, or choose another directory with --data-dir"
                : problem(failed);
    }
}

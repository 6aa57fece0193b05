package io.claviger.cli.handle;

import io.claviger.RejectedException;
import io.claviger.cli.command.Backend;
import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionOptions;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.ServerBackend;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.client.DetachedLockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.wire.Response.Detached;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Base class of the commands that write or read a handle. */
public abstract class HandleCommand extends CliCommand {
    @Option(name = HandleFile.OPTION, label = "FILE", description = "the file with the handle, which is a secret")
    private Optional<Path> handle = Optional.empty();

    @OptionGroup
    private final ConnectionOptions options = new ConnectionOptions();

    protected HandleCommand(CliContext context) {
        super(context);
    }

    /** Returns the file of {@code --handle}. */
    protected final Path file() {
        Path file = handle.orElseThrow(() -> new BadOptionException(
                HandleFile.OPTION, "is missing. Name the file of the handle: --handle staging.lock"));
        if (file.toString().contains(LockHandle.PREFIX) && !file.toFile().exists()) {
            // Any other message would show the name of the file, and so the secret.
            throw new BadOptionException(
                    HandleFile.OPTION, "takes a file, not the handle itself. Write it into a file");
        }
        return file;
    }

    /** Returns the value of {@code --lease}, which is required. */
    protected static Duration required(Optional<Duration> lease) {
        return lease.orElseThrow(() -> new BadOptionException(
                "--lease",
                "is missing. It ends the lock if the pipeline dies, so let it outlast the steps: --lease 30m"));
    }

    /** Warns of {@code --label} on the command line. Its variable is usually set for a whole pipeline. */
    final void warnOfLabel() {
        if (spec.commandLine().getParseResult().hasMatchedOption("--label")) {
            printError("WARNING: --label has no effect here. The lock keeps the label of claviger acquire");
        }
    }

    protected final ConnectionSettings connection() {
        return ConnectionSettings.of(options, name());
    }

    /** Returns the configuration of the server, and refuses any other backend. */
    protected final RemoteConfig server() {
        Backend backend = connection().backend();
        if (backend instanceof ServerBackend server) {
            return server.config(connection());
        }
        throw backend.badUrl("is not a Claviger server, and only a server holds a lock without a process."
                + " Use: claviger run NAME -- COMMAND");
    }

    /** Connects to the server. <b>Blocks</b> until it responds. */
    protected static DetachedLockClient connect(RemoteConfig server) {
        try {
            return DetachedLockClient.connect(server);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(String.valueOf(e.getMessage()));
        }
    }

    /** Returns a response, unless the server has looked for the handle among those of another identity. */
    static Detached ofSameIdentity(LockHandle handle, Detached response) {
        Optional<String> other = handle.otherIdentity(response.identity());
        if (other.isPresent()) {
            throw new RejectedException(other.get() + ". Use the password or certificate of claviger acquire");
        }
        return response;
    }
}

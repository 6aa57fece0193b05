package io.claviger.cli.command;

import io.claviger.cli.options.OptionGroup;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.text.ShellWords;

/** Base class of the commands that inspect or administer a server or a database. */
public abstract class AdminCommand extends CliCommand {
    @OptionGroup
    protected final ConnectionOptions connection = new ConnectionOptions();

    protected AdminCommand(CliContext context) {
        super(context);
    }

    /** Connects to the server. <b>Blocks</b> until it responds. */
    protected final RemoteAdmin open() {
        return backend().openAdmin(connectionSettings());
    }

    /** Connects to a backend that {@linkplain Backend#isTable is a table}. <b>Blocks</b> until it responds. */
    protected final TableAdmin openTable() {
        return ((TableBackend) backend()).openTableAdmin(connectionSettings());
    }

    /** Returns the backend that {@code --url} names. */
    protected final Backend backend() {
        return connectionSettings().backend();
    }

    /** Returns the settings of the connection to the backend. */
    protected final ConnectionSettings connectionSettings() {
        return ConnectionSettings.of(connection, name());
    }

    /**
     * Ends a command that needs a Claviger server, if the URL names a database.
     *
     * @param instead a sentence that states what to use for a database
     */
    protected final void refuseDatabase(String instead) {
        if (backend() instanceof DatabaseBackend) {
            throw backend().badUrl("is a database, but " + name() + " needs a Claviger server. " + instead);
        }
    }

    /**
     * Returns the option that names the server, for a printed command. It is empty if the user has not given it. It has no password.
     */
    protected final String serverOption() {
        boolean given = spec.commandLine().getParseResult().hasMatchedOption("--url");
        return given ? " --url " + ShellWords.word(backend().printedUrl()) : "";
    }
}

package io.claviger.cli.command;

import io.claviger.cli.options.OptionGroup;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.ShellWords;

/** Base class of the commands that inspect or administer a server. */
public abstract class AdminCommand extends CliCommand {
    @OptionGroup
    protected final ConnectionOptions connection = new ConnectionOptions();

    protected AdminCommand(CliContext context) {
        super(context);
    }

    /** Connects to the server. <b>Blocks</b> until it answers. */
    protected final RemoteAdmin open() {
        return ClientOpener.openAdmin(Connection.of(connection, name()));
    }

    /**
     * Returns the option that names the server, for a printed command. It is empty if the user has not given it. The query of the URL is left
     * out, because it may contain a password.
     */
    protected final String serverOption() {
        boolean given = spec.commandLine().getParseResult().hasMatchedOption("--url");
        String url = Connection.of(connection, name()).url().replaceFirst("\\?.*", "");
        return given ? " --url " + ShellWords.word(url) : "";
    }
}

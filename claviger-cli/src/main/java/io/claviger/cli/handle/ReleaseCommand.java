package io.claviger.cli.handle;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.DetachedLockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.wire.Response.Detached;
import java.util.Optional;

/** {@code claviger release}: releases a handle's lock, or withdraws its request. */
@CommandDefinition(
        name = "release",
        header = {"Release an acquired lock.", "", "  claviger release --handle staging.lock", ""},
        usage = "claviger release [options] --handle FILE",
        description = "The file stays, so that a second release ends with 0 too.",
        footer = "Exit status: 0 released or not held, 125 no server.")
public final class ReleaseCommand extends HandleCommand {
    ReleaseCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        warnOfLabel();
        RemoteConfig server = server();
        LockHandle handle = HandleFile.read(file());
        try (DetachedLockClient client = connect(server)) {
            if (ofSameIdentity(handle, client.release(handle.id())).stage() == Detached.Stage.RELEASED) {
                return 0;
            }
        }
        String name = LockFormatter.quoted(handle.name());
        Optional<String> other = handle.otherServer(server);
        if (other.isPresent()) {
            // It may be a second release, from a runner that has another address for the same server.
            printError("WARNING: " + name + " may still be held: " + TerminalText.of(other.get()) + ". Check --url");
            return 0;
        }
        printError(name + " was not held: its lease has ended, or it was released, revoked or never granted");
        return 0;
    }
}

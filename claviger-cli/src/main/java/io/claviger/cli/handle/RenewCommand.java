package io.claviger.cli.handle;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.DetachedLockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.wire.Response.Detached;
import java.time.Duration;
import java.util.Optional;

/** {@code claviger renew}: extends the lease of a handle's lock. */
@CommandDefinition(
        name = "renew",
        header = {
            "Extend the lease of an acquired lock.",
            "",
            "  claviger renew --lease 30m --handle staging.lock    prints the token",
            ""
        },
        usage = "claviger renew [options] --lease 30m --handle FILE",
        footer = "Exit status: 0 still held, 122 lock lost, 125 no server.")
public final class RenewCommand extends HandleCommand {
    @Option(name = "--lease", label = "30m", description = "keep the lock for at least this long from now")
    private Optional<Duration> lease = Optional.empty();

    RenewCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        Duration time = required(lease);
        if (time.isZero()) {
            throw new BadOptionException("--lease", "0 is too short. To end the lock, use claviger release");
        }
        warnOfLabel();
        RemoteConfig server = server();
        LockHandle handle = HandleFile.read(file());
        try (DetachedLockClient client = connect(server)) {
            Detached response = ofSameIdentity(handle, client.renew(handle.id(), time));
            if (response.stage() == Detached.Stage.HELD) {
                out().println(response.token());
                return 0;
            }
            String cause = switch (response.stage()) {
                case REVOKED -> "an administrator revoked it. Stop the work, and confirm that with claviger release";
                case QUEUED -> "its request still waits. Let claviger acquire end first";
                case RELEASED -> "it was released. Acquire it again";
                default ->
                    handle.otherServer(server)
                            .map(other -> other + ". Check --url")
                            .orElse("its lease has ended, or it was released, revoked or never granted. Stop the work");
            };
            printError(LockFormatter.quoted(handle.name()) + " is not held: " + TerminalText.of(cause));
            return ExitCodes.LOST;
        }
    }
}

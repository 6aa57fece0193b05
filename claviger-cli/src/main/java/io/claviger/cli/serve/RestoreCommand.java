package io.claviger.cli.serve;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.ShellWords;
import io.claviger.server.durable.Backup;
import io.claviger.server.log.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** {@code claviger restore}: creates a data directory from a backup. */
@CommandDefinition(
        name = "restore",
        header = {
            "Create the data directory of a server or cluster from a backup.",
            "",
            "  claviger restore /backups/claviger-2026-12-01 && claviger serve",
            ""
        },
        usage = "claviger restore [options] FILE",
        description = {
            "The old server must have stopped. The command waits until none of its clients can hold a lock any more.",
            "It restores records, never locks. For a cluster, stop all old nodes, and restore on one node only."
        },
        footer = "Exit status: 0 done, 1 a file cannot be used.")
public final class RestoreCommand extends DataDirectoryCommand {
    /** How long clients that connected after the backup can hold a lock: the default of --session-ttl. */
    private static final Duration NEWER_SESSIONS = Duration.ofSeconds(30);

    /** The data directory of the service in the Debian package. */
    private static final Path OF_SERVICE = Path.of("/var/lib/claviger/.local/state/claviger");

    @Option(name = "--now", description = "do not wait, because no client of the old server is running")
    private boolean now;

    RestoreCommand(CliContext context) {
        super(context);
    }

    /** After {@code sudo claviger restore}, the service would start without records, and repeat jobs. */
    @Override
    void checkDefault(Path directory) {
        Path unit = context.hostFolder()
                .resolve("../../usr/lib/systemd/system/claviger.service")
                .normalize();
        if (Files.exists(unit) && !directory.equals(OF_SERVICE)) {
            throw new BadOptionException("the service claviger does not use " + directory
                    + ". To restore its data, run: sudo -H -u claviger claviger restore FILE. For another server, add --data-dir "
                    + ShellWords.word(directory.toString()));
        }
    }

    @Override
    int run(Path file, Path directory) throws IOException, InterruptedException {
        Backup backup = Backup.read(file);
        WriteAheadLog.requireUnused(directory);
        Duration wait = now ? Duration.ZERO : max(NEWER_SESSIONS, backup.longestLease());
        if (!wait.isZero()) {
            printError("waiting " + LockFormatter.age(wait)
                    + ", because a client of the old server may still hold a lock. --now skips this");
            Thread.sleep(wait.toMillis());
        }
        backup.restore(directory);
        String options = config.file
                        .map(path -> " --config " + ShellWords.word(path.toString()))
                        .orElse("")
                + (dataDir.isPresent() ? " --data-dir " + ShellWords.word(directory.toString()) : "");
        out().println("restored " + LockFormatter.counted(backup.records(), "record") + " of " + backup.createdAt()
                + " to " + TerminalText.of(directory.toString()) + ". Start the server with: claviger serve" + options);
        out().println("For a cluster, add --node and --cluster, and start the other nodes with empty data directories");
        return 0;
    }

    private static Duration max(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? other : one;
    }
}

package io.claviger.cli.serve;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.server.cluster.raft.NodeBackup;
import io.claviger.server.durable.Backup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** {@code claviger backup}: copies the data of a server into a file. The server may run meanwhile. */
@CommandDefinition(
        name = "backup",
        header = {
            "Copy the records of the server or node on this host into a file.",
            "",
            "  claviger backup /backups/claviger-$(date +%%F)",
            ""
        },
        usage = "claviger backup [options] FILE",
        description = {
            "The server may run meanwhile. The file contains secrets. A restore brings back no locks.",
            "In a cluster, any node will do. If it lags, the backup lacks the newest changes."
        },
        footer = "Exit status: 0 done, 1 a file cannot be used.")
public final class BackupCommand extends DataDirectoryCommand {
    BackupCommand(CliContext context) {
        super(context);
    }

    @Override
    int run(Path file, Path directory) throws IOException {
        Optional<NodeBackup> nodeBackup = NodeBackup.of(directory);
        Backup backup = nodeBackup.isPresent() ? nodeBackup.get().backup() : Backup.of(directory);
        backup.write(file);
        out().println("wrote " + LockFormatter.counted(backup.records(), "record") + " and the counters of "
                + TerminalText.of(directory.toString()) + " to " + TerminalText.of(file.toString()));
        nodeBackup.ifPresent(copy -> out().println("node " + TerminalText.of(copy.node()) + " has the log up to term "
                + copy.term() + ", entry " + copy.entry() + ". Other nodes may have newer entries"));
        return 0;
    }
}

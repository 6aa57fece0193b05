package io.claviger.cli.serve;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Command;
import io.claviger.cli.output.LockWords;
import io.claviger.cli.output.TerminalText;
import io.claviger.server.durable.Backup;
import java.io.IOException;
import java.nio.file.Path;

/** {@code claviger backup}: copies the data of a server into a file. The server may run meanwhile. */
@Command(
        name = "backup",
        header = {
            "Copy the records of the server on this host into a file.",
            "",
            "  claviger backup /backups/claviger-$(date +%%F)",
            ""
        },
        usage = "claviger backup [options] FILE",
        description = "The server may run meanwhile. The file contains secrets. A restore brings back no locks.",
        footer = "Exit status: 0 done, 1 a file cannot be used.")
public final class BackupCommand extends DataCommand {
    BackupCommand(CliContext context) {
        super(context);
    }

    @Override
    int run(Path file, Path directory) throws IOException {
        Backup backup = Backup.of(directory);
        backup.write(file);
        out().println("wrote " + LockWords.counted(backup.records(), "record") + " and the counters of "
                + TerminalText.of(directory.toString()) + " to " + TerminalText.of(file.toString()));
        return 0;
    }
}

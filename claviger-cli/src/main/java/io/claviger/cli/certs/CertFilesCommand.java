package io.claviger.cli.certs;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.TerminalText;
import io.claviger.tls.BadSecurityFileException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;

/** Base class of the commands that write certificates. */
@CommandLineOnly
abstract class CertFilesCommand extends CliCommand {
    static final String CA_CERTIFICATE = "ca.pem";

    /** Only servers need the files whose names begin with {@code server}. */
    static final String CA_KEY = "server-ca-key.pem";

    static final String SERVER = "server.pem";

    @Option(name = "--dir", label = "DIR", description = "the directory for the files (default: ~/.config/claviger)")
    private Optional<Path> directory = Optional.empty();

    @Option(
            name = "--days",
            label = "825",
            description =
                    "how long the server's certificate is valid (default: 3650, or as before). Apple's systems accept up to 825")
    private Optional<Integer> days = Optional.empty();

    CertFilesCommand(CliContext context) {
        super(context);
    }

    /** Writes the files into the directory, and returns the exit status. */
    abstract int write(Path folder) throws IOException, GeneralSecurityException, BadSecurityFileException;

    /** Returns the validity that the user has requested for the certificate of the servers. */
    final Optional<Duration> validity() {
        long maxDays = CertificateKeyPair.VALIDITY.toDays();
        if (days.isPresent() && days.get() > maxDays) {
            throw new BadOptionException(
                    "--days", days.get() + " is more than the " + maxDays + " days for which the CA is valid");
        }
        return days.map(Duration::ofDays);
    }

    @Override
    protected final int run() {
        Path folder = directory
                .or(context::userFolder)
                .orElseThrow(() -> new BadOptionException("--dir", "is needed, because HOME is not set"));
        try {
            return write(folder.toAbsolutePath().normalize());
        } catch (IOException failed) {
            printError(TerminalText.of(problem(failed)));
        } catch (BadSecurityFileException unusable) {
            printError(TerminalText.of(unusable.getMessage() + ". To choose another directory: --dir DIR"));
        } catch (GeneralSecurityException missing) {
            printError("this Java cannot make certificates: " + missing.getMessage());
        }
        return NOTHING;
    }
}

package io.claviger.cli.command;

import io.claviger.cli.options.ClientConfigFiles;
import io.claviger.cli.process.Signals;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.StrayCharacters;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The environment in which a command runs. Tests provide their own.
 *
 * @param hostFolder the directory with the configuration of this host
 * @param clientFactory opens clients
 * @param signals registers a listener for signals
 * @param in standard input, for values that are bytes
 * @param out standard output, for values that are bytes
 */
public record CliContext(
        Map<String, String> environment,
        Path hostFolder,
        ConnectionSettings.ClientFactory clientFactory,
        Consumer<Consumer<Signals.Kind>> signals,
        InputStream in,
        OutputStream out) {
    /** Returns the context of this process. */
    public static CliContext ofProcess() {
        // System.out hides write errors, such as a full disk.
        OutputStream out = new FileOutputStream(FileDescriptor.out);
        return new CliContext(
                System.getenv(), Path.of("/etc/claviger"), new BackendClientFactory(), Signals::handle, System.in, out);
    }

    /** Returns this context with other variables. */
    public CliContext withEnvironment(Map<String, String> variables) {
        return new CliContext(variables, hostFolder, clientFactory, signals, in, out);
    }

    /** Returns the directory with the user's configuration; empty if the user has no home directory. */
    public Optional<Path> userFolder() {
        String home = StrayCharacters.remove(environment.getOrDefault("HOME", ""));
        try {
            return home.startsWith("/")
                    ? Optional.of(new FilePathParser(environment).file(home).resolve(".config/claviger"))
                    : Optional.empty();
        } catch (IllegalArgumentException placeholder) {
            return Optional.empty();
        }
    }

    /** Returns sentences about the causes of a failure that lie in this environment, each after a period; empty if there are none. */
    public String hintFor(Throwable failure) {
        return hintOfEmptyFile(failure) + hintWithinJob(failure);
    }

    /** A failed copy or template leaves such a file. The client then uses its defaults. */
    private String hintOfEmptyFile(Throwable failure) {
        if (ConnectFailure.of(failure) != ConnectFailure.CONNECTION_REFUSED
                && ConnectFailure.of(failure) != ConnectFailure.PASSWORD) {
            return "";
        }
        return ClientConfigFiles.firstEmpty(folders())
                .map(file -> ". The file " + file + " is empty, so it names neither a server nor a password")
                .orElse("");
    }

    private String hintWithinJob(Throwable failure) {
        boolean lacksPassword = ConnectFailure.of(failure) == ConnectFailure.PASSWORD
                && !ConnectDetails.of(failure).wrongPassword();
        return lacksPassword
                        && isSet("CLAVIGER_LOCK")
                        && !isSet("CLAVIGER_PASSWORD")
                        && !isSet("CLAVIGER_PASSWORD_FILE")
                ? ". This command is within a job, for which claviger run has removed the password."
                        + " Set CLAVIGER_PASSWORD_FILE for claviger run: the job inherits that variable"
                : "";
    }

    private boolean isSet(String variable) {
        return !environment.getOrDefault(variable, "").isEmpty();
    }

    /** Returns the directories with configuration files, the most important one first. */
    public List<Path> folders() {
        return Stream.concat(userFolder().stream(), Stream.of(hostFolder)).toList();
    }
}

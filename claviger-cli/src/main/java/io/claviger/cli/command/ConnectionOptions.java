package io.claviger.cli.command;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionConverters;
import io.claviger.internal.text.PasswordParser;
import io.claviger.internal.text.SecretMasker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The options of every command that uses a server. */
@HelpHeading(CommandHelp.CONNECTION)
public final class ConnectionOptions {
    private static final int MAX_PASSWORD_FILE = 64 * 1024;

    @Option(
            name = "--url",
            label = "HOST[:PORT]",
            description = "the server (default localhost:7654), postgresql://USER@HOST/DATABASE,"
                    + " mysql://USER@HOST/DATABASE, or dynamodb:TABLE")
    String url = ConnectionSettings.DEFAULT_URL;

    @Option(name = "--password-file", label = "FILE", description = "a file with the password")
    Optional<Path> passwordFile = Optional.empty();

    @Option(name = "--password", label = "TEXT", description = "the password itself, visible in the list of processes")
    Optional<String> password = Optional.empty();

    @Option(name = "--tls-ca", label = "FILE", description = "encrypt, and trust the CAs in this file (PEM)")
    Optional<Path> tlsCa = Optional.empty();

    @Option(name = "--tls", description = "encrypt, and trust the CAs that Java trusts")
    Optional<Boolean> tls = Optional.empty();

    @Option(name = "--tls-cert", label = "FILE", description = "encrypt, and send this certificate (PEM)")
    Optional<Path> tlsCert = Optional.empty();

    @Option(name = "--tls-key", label = "FILE", description = "the private key of --tls-cert (PEM)")
    Optional<Path> tlsKey = Optional.empty();

    @Option(name = "--connect-timeout", label = "5s", description = "the timeout for connecting (exit status 125)")
    Optional<Duration> connectTimeout = Optional.empty();

    @Option(
            name = "--label",
            label = "TEXT",
            converter = OptionConverters.TrimmingConverter.class,
            description = "how others see this client, instead of user and host")
    Optional<String> label = Optional.empty();

    /** The content of {@link #passwordFile}. A pipe can be read only once, but a command may connect several times. */
    private Optional<String> cachedPassword = Optional.empty();

    private @Nullable Backend backend;

    /** Returns the backend of {@link #url}. Call it only after the options have been read. */
    synchronized Backend backend() {
        if (backend == null) {
            backend = Backend.of(url);
        }
        return backend;
    }

    /**
     * Returns the password of {@code --password} or {@code --password-file}.
     *
     * @throws BadOptionException if it is invalid, or the file cannot be read
     */
    synchronized Optional<String> secret() {
        if (cachedPassword.isEmpty()) {
            cachedPassword = passwordFile.map(ConnectionOptions::passwordOfFile);
        }
        return password.map(ConnectionOptions::password).or(() -> cachedPassword);
    }

    /** Returns whether the user has limited the time for connecting. */
    public boolean hasConnectTimeout() {
        return connectTimeout.isPresent();
    }

    /** Returns whether an option enables TLS. The URL can enable it too. */
    boolean isTls() {
        return tls.orElse(tlsCa.isPresent() || tlsCert.isPresent());
    }

    /** Returns the files that only this user should be able to read. */
    public List<Path> secretFiles() {
        return Stream.concat(passwordFile.stream(), tlsKey.stream()).toList();
    }

    /** @throws BadOptionException if two options contradict each other */
    void check() {
        if (tlsCert.isPresent() != tlsKey.isPresent()) {
            throw tlsCert.isPresent()
                    ? new BadOptionException("--tls-cert", "needs --tls-key as well")
                    : new BadOptionException("--tls-key", "needs --tls-cert as well");
        }
        if (password.isPresent() && passwordFile.isPresent()) {
            throw new BadOptionException("--password-file", "cannot be combined with --password");
        }
        if (!isTls() && (tlsCa.isPresent() || tlsCert.isPresent())) {
            throw new BadOptionException("--tls", "cannot be false with --tls-ca or --tls-cert");
        }
        if (connectTimeout.filter(Duration::isZero).isPresent()) {
            throw new BadOptionException("--connect-timeout", "0 is too short. The default is 5s");
        }
    }

    static Optional<Path> readable(String option, Optional<Path> file) {
        file.ifPresent(path -> {
            if (!Files.isReadable(path) || Files.isDirectory(path)) {
                throw new BadOptionException(option, whyUnreadable(path));
            }
        });
        return file;
    }

    private static String whyUnreadable(Path file) {
        if (SecretMasker.hasKey(file.toString())) {
            return "takes a file, not its content. Write that into a file, or in GitLab give the variable the type File";
        }
        String name = String.valueOf(file.getFileName());
        return "'" + file.toString().replace(name, SecretMasker.hideRandomWord(name)) + "' "
                + (Files.exists(file)
                        ? "cannot be read. Let this user read it"
                        : "does not exist. Copy it to this host, or correct its name");
    }

    private static String password(String text) {
        try {
            return PasswordParser.parse(text);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--password", "is invalid: " + e.getMessage());
        }
    }

    private static String passwordOfFile(Path file) {
        String option = "--password-file";
        Path shown = SecretMasker.passwordFile(file);
        if (!shown.equals(file)) {
            throw new BadOptionException(
                    option,
                    "'" + shown + "' does not exist. " + SecretMasker.MAY_BE_PASSWORD
                            + ". Name a file, or pass the password in CLAVIGER_PASSWORD");
        }
        readable(option, Optional.of(file));
        try (InputStream in = Files.newInputStream(file)) {
            // One read is enough for a file. A pipe or a terminal may stay open after its first line.
            byte[] bytes = new byte[MAX_PASSWORD_FILE];
            return PasswordParser.ofClientFile(Arrays.copyOf(bytes, Math.max(0, in.read(bytes))));
        } catch (IOException e) {
            throw new BadOptionException(option, "'" + file + "' cannot be read: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(option, "'" + file + "': " + e.getMessage());
        }
    }
}

package io.claviger.cli.ldlm;

import io.claviger.ClavigerException;
import io.claviger.ServerAddress;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.process.Exit;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Grants;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.LockPage;
import io.claviger.client.RemoteAdmin.Report;
import io.claviger.client.RemoteAdmin.Urgency;
import io.claviger.client.RemoteConfig;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.server.SocketConfig;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * {@code ldlm-lock}: lists the locks of a server on this machine, and releases locks of any holder. Unlike in the
 * original, {@code unlock} works. If a lock has several holders, it does not choose one at random.
 * It speaks the native protocol, because only Go programs can read the protocol of the original's socket.
 *
 * <p>The exit status is 0 on success, else 1.
 */
public final class LdlmLockCli {
    /** The value of the variable that stands for the default path of the socket. */
    static final String DEFAULT_SOCKET = "<platform specific>";

    static final String SOCKET_VARIABLE = "LDLM_IPC_SOCKET_FILE";

    private static final String NO_SUCH_LOCK = "a lock by that name does not exist";
    private static final int MAX_NAME_LENGTH = 65_536;
    private static final int FAILED = 1;
    private static final int BUFFER_BYTES = 8_192;

    private static final String HELP = """
            Usage: ldlm-lock <command> [flags]

            Lists and releases the locks of a server that runs on this machine.

            Flags:
              -h, --help           Show this help.
              -s, --socket=FILE    Path to the IPC socket file used for communication with
                                   the ldlm server. Without it LDLM_IPC_SOCKET_FILE is
                                   used, else ldlm-ipc.sock in TMPDIR or /tmp.

            Commands:
              unlock <lock-name> [<key>] [--all]
                Unlock a lock, whoever holds it, at once. If it has several holders, a key
                (see list) names the one to lose it, or --all says that each of them does.

              list
                List locks: one line for each holder, by name, the oldest first.

            Exit status: 0 done, 1 not done.
            """;

    private final PrintStream out;
    private final PrintStream err;

    private LdlmLockCli(PrintStream out, PrintStream err) {
        this.out = out;
        this.err = err;
    }

    /** Runs the program and ends the JVM with its exit status. */
    public static void main(String[] args) {
        // LDLM encodes names in UTF-8, regardless of the locale.
        PrintStream out = stream(FileDescriptor.out);
        PrintStream err = stream(FileDescriptor.err);
        int status = run(args, System.getenv(), out, err);
        out.flush();
        err.flush();
        Exit.with(status);
    }

    /** Runs the program and returns its exit status. */
    static int run(String[] args, Map<String, String> environment, PrintStream out, PrintStream err) {
        LdlmLockCli lock = new LdlmLockCli(out, err);
        try {
            LdlmLockArguments arguments = LdlmLockArguments.parse(args);
            if (arguments.help()) {
                out.print(HELP);
                return 0;
            }
            return lock.connect(socket(arguments, environment), arguments);
        } catch (LdlmLockUsageException wrong) {
            return lock.fail("ldlm-lock: error: " + wrong.getMessage());
        }
    }

    private int connect(String socket, LdlmLockArguments arguments) {
        RemoteAdmin admin;
        try {
            ServerAddress server = ServerAddress.ofSocket(Path.of(socket));
            admin = RemoteConfig.builder().servers(List.of(server)).build().connectAdmin();
        } catch (ClavigerException | InvalidPathException failed) {
            return fail("IPC error: dial unix " + TerminalText.of(socket) + ": connect: " + reason(socket, failed)
                    + ". Is the ldlm server running? Do you need to specify the socket file path? See help");
        }
        try (admin) {
            return arguments.name().isPresent() ? unlock(admin, arguments.name().get(), arguments) : list(admin);
        } catch (ClavigerException broken) {
            return fail("IPC error: the server at " + TerminalText.of(socket) + " sent an unexpected response: "
                    + broken.getMessage());
        }
    }

    private int list(RemoteAdmin admin) {
        boolean any = false;
        LockPage page = admin.locks("", "", RemoteAdmin.MAX_PAGE);
        while (!page.locks().isEmpty()) {
            for (Lock lock : page.locks()) {
                lock.holders().forEach(holder -> line(lock, holder));
                LockFormatter.unlisted(lock).ifPresent(cut -> err.print(cut + "\n"));
                any |= !lock.holders().isEmpty();
            }
            // The reader may have closed the output.
            if (!page.more() || out.checkError()) {
                break;
            }
            String last = page.locks().get(page.locks().size() - 1).name();
            page = admin.locks("", last, RemoteAdmin.MAX_PAGE);
        }
        if (!any) {
            line("No locks found");
        }
        return 0;
    }

    private void line(Lock lock, Claim holder) {
        line("{Name: " + TerminalText.escapeControls(lock.name()) + ", Key: "
                + holder.key().orElse("") + ", Size: " + lock.capacity() + "}");
    }

    private int unlock(RemoteAdmin admin, String name, LdlmLockArguments arguments) {
        // The server cannot have a lock with such a name, and a request cannot contain it.
        Optional<Report> found = StandardCharsets.UTF_8.newEncoder().canEncode(name) && name.length() <= MAX_NAME_LENGTH
                ? admin.lock(name)
                : Optional.empty();
        if (found.isEmpty()) {
            return fail(NO_SUCH_LOCK);
        }
        List<Claim> holders = found.get().lock().holders();
        Optional<String> key = arguments.key();
        List<Claim> chosen = holders.stream()
                .filter(holder -> key.isEmpty() || key.equals(holder.key()))
                .toList();
        if (key.isPresent() && chosen.isEmpty()) {
            return fail(LockFormatter.unlisted(found.get().lock())
                    .map(cut -> "failed to unlock lock: " + cut + " Use claviger unlock --now --key")
                    .orElse("failed to unlock lock: invalid lock key"));
        }
        if (chosen.size() > 1 && !arguments.all()) {
            return fail("failed to unlock lock: it has " + holders.size()
                    + " holders: name one of them by its key, which 'list' shows, or all of them with --all");
        }
        Grants grants = arguments.all() || chosen.isEmpty()
                ? Grants.all()
                : Grants.ofToken(chosen.get(0).token().orElseThrow());
        if (admin.unlock(name, grants, Urgency.NOW) == 0) {
            // The grant ended between the two requests.
            return fail(NO_SUCH_LOCK);
        }
        line("Unlocked: true");
        return 0;
    }

    private static String socket(LdlmLockArguments arguments, Map<String, String> environment)
            throws LdlmLockUsageException {
        Optional<String> given = arguments.socket();
        if (given.isPresent() && !given.get().isEmpty()) {
            String socket = file(given.get(), environment);
            requireExists(socket);
            return socket;
        }
        String variable = StrayCharacters.remove(environment.getOrDefault(SOCKET_VARIABLE, ""));
        return variable.isEmpty() || variable.equals(DEFAULT_SOCKET)
                ? SocketConfig.usualFile(environment).toString()
                : file(variable, environment);
    }

    private static String file(String name, Map<String, String> environment) throws LdlmLockUsageException {
        try {
            return new FilePathParser(environment).file(name).toString();
        } catch (IllegalArgumentException wrong) {
            throw new LdlmLockUsageException("--socket: " + wrong.getMessage());
        }
    }

    private static void requireExists(String socket) throws LdlmLockUsageException {
        try {
            Path file = Path.of(socket);
            if (Files.isDirectory(file)) {
                throw new LdlmLockUsageException(
                        "--socket: \"" + TerminalText.of(socket) + "\" exists but is a directory");
            }
            if (Files.exists(file) || Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                return;
            }
        } catch (InvalidPathException noName) {
            throw new LdlmLockUsageException("--socket: stat " + TerminalText.of(socket) + ": invalid argument");
        }
        throw new LdlmLockUsageException("--socket: stat " + TerminalText.of(socket) + ": no such file or directory");
    }

    /** Returns the reason in the words of the original: the system's message in lower case. */
    private static String reason(String socket, Exception failed) {
        if (failed instanceof InvalidPathException) {
            return "invalid argument";
        }
        if (!Files.exists(Path.of(socket), LinkOption.NOFOLLOW_LINKS)) {
            return "no such file or directory";
        }
        return ConnectFailure.of(failed) == ConnectFailure.CONNECTION_REFUSED
                ? "connection refused"
                : String.valueOf(failed.getMessage()).toLowerCase(Locale.ROOT);
    }

    private void line(String text) {
        out.print(text + "\n");
    }

    private int fail(String text) {
        err.print(text + "\n");
        return FAILED;
    }

    private static PrintStream stream(FileDescriptor descriptor) {
        return new PrintStream(
                new java.io.BufferedOutputStream(new FileOutputStream(descriptor), BUFFER_BYTES),
                false,
                StandardCharsets.UTF_8);
    }
}

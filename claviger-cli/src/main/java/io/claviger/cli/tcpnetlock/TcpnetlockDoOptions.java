package io.claviger.cli.tcpnetlock;

import io.claviger.cli.argparse.ArgParser;
import io.claviger.cli.argparse.UsageException;
import io.claviger.cli.process.LockedCommand;
import io.claviger.cli.process.OneLineEscaper;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The command line of {@code tcpnetlock_do}.
 *
 * @param command the words of the command; with {@code shell}, a single text for the shell
 * @param retries the number of further tries if the lock is not granted
 * @param keepAlive time between keep-alives; empty = none are sent
 */
record TcpnetlockDoOptions(
        ServerEndpoint server,
        String lockName,
        List<String> command,
        boolean shell,
        long retries,
        Duration retryWait,
        Optional<Duration> keepAlive) {

    private static final String USAGE = """
            usage: tcpnetlock_do [-h] [--lock-name LOCK_NAME] [--host HOST] [--port PORT]
                                 [--retry RETRY] [--retry-wait RETRY_WAIT]
                                 [--client-id CLIENT_ID] [--keep-alive]
                                 [--keep-alive-secs KEEP_ALIVE_SECS] [--shell] [--debug]
                                 [--info]
                                 command [command ...]
            """;

    private static final String HELP = """

            Connect to TCPNetLock server and tries to get the lock. If lock IS GRANTED,
            the client executes the command provided by the user. If the lock IS NOT
            GRANTED, we exits with status 123. The following environment variables are
            used: TCPNETLOCK_HOST, TCPNETLOCK_PORT and TCPNETLOCK_CLIENT_ID.

            positional arguments:
              command               Command to execute (if lock is granted)

            options:
              -h, --help            show this help message and exit
              --lock-name LOCK_NAME
                                    Name of the lock to acquire (default: derived from
                                    the command)
              --host HOST
              --port PORT
              --retry RETRY         How many times retry getting the lock (defauls 0, do
                                    not retry)
              --retry-wait RETRY_WAIT
                                    How many seconds wait between tries
              --client-id CLIENT_ID
                                    Client id to report to the server
              --keep-alive
              --keep-alive-secs KEEP_ALIVE_SECS
                                    Seconds between keep-alives, at least 1
              --shell               Invoke the command with a shell (useful if you're
                                    using piping or redirecting)
              --debug
              --info

            A lock that is not granted is silent unless --info is given.

            If the server is lost while the command runs, the command and all processes
            it started get TERM, and KILL 5 seconds later. Signals are passed on to the
            command; the lock is held until it has ended, and its remaining processes are
            then stopped in the same way. Processes that cleared their environment and
            outlived their parent are not found.

            exit status: that of the command, 128+n if it died of signal n; 2 wrong usage;
            122 server lost while the command ran; 123 lock not granted; 124 interrupted
            (Ctrl-C); 125 no connection to the server; 126 command cannot be executed;
            127 command not found; 129 after HUP; 143 after TERM.
            """;

    /**
     * Reads the options.
     *
     * @throws UsageException if the user asks for help, or the command line or the environment is wrong
     */
    static TcpnetlockDoOptions of(ArgParser args, Map<String, String> environment) {
        long retries = args.number("--retry", "0", 0);
        long retryWait = args.number("--retry-wait", "10", 0);
        // With 0, the tool would send keep-alives without a pause.
        long keepAlive = args.number("--keep-alive-secs", "15", 1);
        List<String> command = args.operands("command");
        ServerEndpoint server = ServerEndpoint.of(args, environment);
        boolean shell = args.has("--shell");
        if (shell && command.size() != 1) {
            throw args.error("When invoking with --shell, you should provide a SINGLE command. "
                    + "If you're having problems to achieve that, try wrapping it with quotes.");
        }
        requireRepresentable(command, args);
        return new TcpnetlockDoOptions(
                server,
                lockName(args, command),
                command,
                shell,
                retries,
                Duration.ofSeconds(retryWait),
                args.has("--keep-alive") ? Optional.of(Duration.ofSeconds(keepAlive)) : Optional.empty());
    }

    static ArgParser parser() {
        return new ArgParser("tcpnetlock_do", USAGE, HELP, Integer.MAX_VALUE)
                .values("--lock-name", "--host", "--port", "--retry", "--retry-wait", "--client-id")
                .flags("--keep-alive")
                .values("--keep-alive-secs")
                .flags("--shell", "--debug", "--info");
    }

    private static String lockName(ArgParser args, List<String> command) {
        String name = args.value("--lock-name").orElse("");
        if (name.isEmpty()) {
            String derived = TcpnetlockNameValidator.fromCommand(command);
            if (derived.isEmpty()) {
                throw args.error("Couldn't create a lock name from the command. "
                        + "You must specify the lock name with --lock-name");
            }
            return derived;
        }
        if (!TcpnetlockNameValidator.isLockName(name)) {
            throw args.error("Lock name is invalid: '" + OneLineEscaper.of(name) + "'");
        }
        return name;
    }

    /**
     * Rejects arguments that Java could not decode and would forward changed, for example as other file names.
     */
    private static void requireRepresentable(List<String> command, ArgParser args) {
        for (String word : command) {
            if (!LockedCommand.canPass(word)) {
                throw args.error("the locale cannot represent the argument '" + OneLineEscaper.of(word)
                        + "'; set LC_ALL to one that can, such as C.UTF-8");
            }
        }
    }
}

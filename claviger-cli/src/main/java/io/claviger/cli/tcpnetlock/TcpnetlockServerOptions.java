package io.claviger.cli.tcpnetlock;

import io.claviger.cli.argparse.ArgParser;
import io.claviger.cli.argparse.UsageException;

/**
 * The command line of {@code tcpnetlock_server}. As in the original, environment variables do not set these options.
 *
 * @param listen host to listen on; an empty text stands for all interfaces
 * @param port 0 to 65535; 0 stands for any free port
 * @param info whether to log from INFO on
 * @param debug whether to log from DEBUG on; overrides {@code info}
 */
record TcpnetlockServerOptions(String listen, int port, boolean info, boolean debug) {
    private static final String USAGE = """
            usage: tcpnetlock_server [-h] [--listen LISTEN] [--port PORT] [--debug]
                                     [--info]
            """;
    private static final String HELP = """

            options:
              -h, --help       show this help message and exit
              --listen LISTEN
              --port PORT
              --debug
              --info

            exit status: 0 after .server-shutdown; 2 wrong usage or cannot start; 129 after
            HUP; 130 after INT; 143 after TERM.
            """;

    /**
     * Reads a command line.
     *
     * @throws UsageException if the user asks for help, or an option, a value or an argument is wrong
     */
    static TcpnetlockServerOptions parse(String... args) {
        ArgParser parser = new ArgParser("tcpnetlock_server", USAGE, HELP, 0)
                .values("--listen", "--port")
                .flags("--debug", "--info")
                .parse(args);
        int port = parser.port(ServerEndpoint.DEFAULT_PORT);
        parser.requireRecognized();
        return new TcpnetlockServerOptions(
                parser.value("--listen").orElse(ServerEndpoint.DEFAULT_HOST),
                port,
                parser.has("--info"),
                parser.has("--debug"));
    }
}

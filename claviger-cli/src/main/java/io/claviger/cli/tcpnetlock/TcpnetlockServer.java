package io.claviger.cli.tcpnetlock;

import ch.qos.logback.classic.Level;
import io.claviger.cli.argparse.UsageException;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.process.Signals;
import io.claviger.cli.serve.ServerLogging;
import io.claviger.cli.serve.ServerProcess;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.claviger.wire.Version;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code tcpnetlock_server}: serves only the text protocol. Options, log lines and exit statuses are those of the
 * original program.
 *
 * <table>
 *   <caption>Exit status</caption>
 *   <tr><td>0<td>after {@code .server-shutdown}
 *   <tr><td>2<td>wrong usage or environment, cannot bind, cannot resolve
 *   <tr><td>129, 130, 143<td>after HUP, INT, TERM; unlike the original, it stops gracefully and prints no stack trace
 * </table>
 */
public final class TcpnetlockServer {
    /**
     * The variable with the period of the original's clean-up thread. This server needs no such thread, but still
     * rejects an invalid value.
     */
    private static final String PERIOD_VARIABLE = "TCPNETLOCK_BACKGROUND_THREAD_PERIOD";

    private static final String LOGGER = "tcpnetlock.cli.tnl_server";
    private static final String ALL_INTERFACES = "0.0.0.0";
    private static final String UNKNOWN_HOST = "[Errno -2] Name or service not known";
    private static final int FAILED = 2;

    private TcpnetlockServer() {}

    /** Runs the server and returns the exit status. <b>Blocks</b> until the server ends. */
    public static int run(String[] args, Map<String, String> environment) {
        TcpnetlockServerOptions options;
        try {
            options = TcpnetlockServerOptions.parse(args);
        } catch (UsageException e) {
            return e.report(System.out, System.err);
        }
        String period = environment.getOrDefault(PERIOD_VARIABLE, "0");
        if (!period.strip().matches("[+-]?[0-9]+")) {
            return fail(PERIOD_VARIABLE + ": '" + TerminalText.of(period) + "' is not an integer");
        }
        ServerLogging.useOriginalForm(options.debug() ? Level.DEBUG : options.info() ? Level.INFO : Level.WARN);
        return serve(options, LoggerFactory.getLogger(LOGGER));
    }

    private static int serve(TcpnetlockServerOptions options, Logger log) {
        String host = options.listen().isEmpty() ? ALL_INTERFACES : options.listen();
        try {
            if (!InetAddress.getByName(host).isLoopbackAddress()) {
                log.warn("{} is beyond loopback: anybody who reaches it can take and break locks", host);
            }
            ServerConfig config = ServerConfig.builder()
                    .listenHost(host)
                    .textPort(options.port())
                    .nativeProtocol(false)
                    .grpcPort(ServerConfig.OFF)
                    .console(false)
                    .allowShutdown(true)
                    .build();
            ServerProcess.run(config, server -> logStarted(options, server, log), Signals.Kind::status);
            return 0;
        } catch (UnknownHostException e) {
            return fail(UNKNOWN_HOST);
        } catch (ServerStartException e) {
            return fail(inWordsOfOriginal(e));
        }
    }

    private static void logStarted(TcpnetlockServerOptions options, ClavigerServer server, Logger log) {
        server.fronts()
                .forEach(front -> log.info(
                        "Started server v{} listening on {}:{}",
                        Version.number(),
                        options.listen(),
                        front.address().getPort()));
    }

    /** Returns the reason in the words of Python, if it is a common one. */
    private static String inWordsOfOriginal(ServerStartException failure) {
        return switch (failure.reason()) {
            case ADDRESS_IN_USE -> "[Errno 98] Address already in use";
            case PERMISSION_DENIED -> "[Errno 13] Permission denied";
            case UNKNOWN_HOST -> UNKNOWN_HOST;
            case BAD_FILE, SOCKET_IN_USE, SOCKET_UNUSABLE, DATA_UNUSABLE, OTHER -> String.valueOf(failure.getMessage());
        };
    }

    private static int fail(String line) {
        System.err.println(line);
        return FAILED;
    }
}

package io.claviger.cli.tcpnetlock;

import io.claviger.cli.argparse.ArgParser;
import io.claviger.cli.argparse.UsageException;
import io.claviger.cli.process.OneLineEscaper;
import java.util.Map;
import java.util.Optional;

/**
 * The address of the server, and the id of the client.
 *
 * @param host name or address; an empty text stands for this machine
 * @param port 0 to 65535
 * @param clientId a valid client id, if one is set
 */
record ServerEndpoint(String host, int port, Optional<String> clientId) {
    static final String DEFAULT_HOST = "localhost";
    static final String DEFAULT_PORT = "7654";

    /**
     * Reads each setting from its option, or else from its environment variable, or else takes the default.
     *
     * @throws UsageException if the port or the client id is invalid; an environment variable is not checked if an
     *     option overrides it
     */
    static ServerEndpoint of(ArgParser args, Map<String, String> environment) {
        int port = args.port(environment.getOrDefault("TCPNETLOCK_PORT", DEFAULT_PORT));
        String host = args.value("--host").orElse(environment.getOrDefault("TCPNETLOCK_HOST", DEFAULT_HOST));
        Optional<String> clientId =
                args.value("--client-id").or(() -> Optional.ofNullable(environment.get("TCPNETLOCK_CLIENT_ID")));
        clientId.filter(id -> !TcpnetlockNameValidator.isClientId(id)).ifPresent(id -> {
            throw args.error("The provided client-id is not valid: '" + OneLineEscaper.of(id) + "'");
        });
        return new ServerEndpoint(host, port, clientId);
    }

    @Override
    public String toString() {
        return "'" + OneLineEscaper.of(host) + ":" + port + "'";
    }
}

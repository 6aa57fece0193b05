import io.claviger.LockClient;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;

/** Starts an embedded server, takes a lock, and prints the server's metrics. */
public final class Embedded {
    private Embedded() {}

    public static void main(String[] args) throws IOException, InterruptedException, ServerStartException {
        ServerConfig config = ServerConfig.builder()
                .textPort(0)
                .grpcPort(ServerConfig.OFF)
                .httpPort(0)
                .build();
        try (ClavigerServer server = ClavigerServer.start(config);
                LockClient client = LockClient.connect("claviger://127.0.0.1:" + port(server, 0))) {
            client.runLocked("probe", lease -> lease.checkpoint());
            URI metrics = URI.create("http://127.0.0.1:" + port(server, 1) + "/metrics");
            try (InputStream page = metrics.toURL().openStream()) {
                page.transferTo(System.out);
            }
        }
    }

    private static int port(ClavigerServer server, int front) {
        return server.fronts().get(front).address().getPort();
    }
}

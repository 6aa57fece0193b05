package io.claviger.cli.tcpnetlock;

import io.claviger.cli.process.OneLineEscaper;
import io.claviger.internal.failure.OsErrorCode;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** One request for a lock, on a connection of its own. */
record TcpnetlockRequest(ServerEndpoint server, String lockName) {
    /** Limit for the server's response on an established connection. */
    static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

    /** The result of a request. */
    sealed interface LockResult {}

    /**
     * The lock was granted. It is held as long as the connection lives.
     *
     * @param byClaviger whether the server is Claviger, whose locks another server can take over
     * @param requestedNanos when the request was sent
     */
    record Granted(TcpLineConnection connection, boolean byClaviger, long requestedNanos) implements LockResult {}

    /**
     * The lock was not granted.
     *
     * @param reason the server's objection to the request; empty if another client holds the lock
     */
    record NotGranted(Optional<String> reason) implements LockResult {}

    /** The server's machine refused the connection. */
    record ConnectionRefused() implements LockResult {}

    /** The connection failed for another reason. */
    record Unreachable(String reason) implements LockResult {}

    /** The connection was established, but the server gave no valid response. */
    record NoResponse(String reason) implements LockResult {}

    /**
     * Connects and sends the request.
     *
     * <p><b>Blocks</b> as {@link TcpLineConnection#open} does, plus {@link #RESPONSE_TIMEOUT}.
     */
    LockResult send() {
        TcpLineConnection connection;
        try {
            connection = TcpLineConnection.open(server.host(), server.port());
        } catch (IOException e) {
            return unreachable(e);
        }
        LockResult result = exchange(connection);
        if (!(result instanceof Granted)) {
            connection.close();
        }
        return result;
    }

    /** Sends the request on a new thread, which passes the result to {@code callback}. */
    void sendInBackground(Consumer<LockResult> callback) {
        Thread thread = new Thread(
                () -> {
                    LockResult result;
                    try {
                        result = send();
                    } catch (RuntimeException e) {
                        // The caller waits for a result, so a failure must also become a result.
                        result = new NoResponse(OneLineEscaper.of(e.toString()));
                    }
                    callback.accept(result);
                },
                "lock-request");
        thread.setDaemon(true);
        thread.start();
    }

    private static LockResult unreachable(IOException e) {

        if (OsErrorCode.of(e) == OsErrorCode.CONNECTION_REFUSED) {
            return new ConnectionRefused();
        }
        if (e instanceof UnknownHostException unknown) {
            return new Unreachable(OsErrorCode.resolverMessage(unknown).orElse("Name or service not known"));
        }
        if (e instanceof SocketTimeoutException) {
            return new Unreachable("Connection timed out");
        }
        return new Unreachable(OneLineEscaper.of(String.valueOf(e.getMessage())));
    }

    private LockResult exchange(TcpLineConnection connection) {
        String clientId = server.clientId().map(id -> ",client-id:" + id).orElse("");
        try {
            long requestedNanos = System.nanoTime();
            // The original ignores unknown parameters. Claviger responds to this one with a token.
            connection.send("lock,name:" + lockName + clientId + ",info:1");
            Optional<String> line = connection.readLine(RESPONSE_TIMEOUT.toNanos());
            return line.map(l -> parseResponse(connection, l, requestedNanos))
                    .orElseGet(() -> new NoResponse("no response within " + RESPONSE_TIMEOUT.toSeconds() + " s"));
        } catch (IOException e) {
            return new NoResponse(OneLineEscaper.of(String.valueOf(e.getMessage())));
        }
    }

    private static LockResult parseResponse(TcpLineConnection connection, String line, long requestedNanos) {
        String[] codeAndRest = line.split(",", 2);
        return switch (codeAndRest[0]) {
            case "ok" -> new Granted(connection, line.startsWith("ok,token:"), requestedNanos);
            case "not-granted" -> new NotGranted(Optional.empty());
            case "err" ->
                new NotGranted(Optional.of(
                        codeAndRest.length == 1 ? "the server gave no reason" : OneLineEscaper.of(codeAndRest[1])));
            default -> new NoResponse("unexpected response '" + OneLineEscaper.of(line) + "'");
        };
    }
}

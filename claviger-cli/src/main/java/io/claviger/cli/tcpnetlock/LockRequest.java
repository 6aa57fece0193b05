package io.claviger.cli.tcpnetlock;

import io.claviger.cli.process.OneLineEscaper;
import io.claviger.internal.SystemError;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** One request for a lock, on a connection of its own. */
record LockRequest(Endpoint server, String lockName) {
    /** Limit for the server's answer on an established connection. */
    static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

    /** The result of a request. */
    sealed interface Answer {}

    /**
     * The lock was granted. It is held as long as the connection lives.
     *
     * @param byClaviger whether the server is Claviger, whose locks another server can take over
     * @param askedNanos when the request was sent
     */
    record Granted(TextConnection connection, boolean byClaviger, long askedNanos) implements Answer {}

    /**
     * The lock was not granted.
     *
     * @param reason the server's objection to the request; empty if another client holds the lock
     */
    record NotGranted(Optional<String> reason) implements Answer {}

    /** The server's machine refused the connection. */
    record ConnectionRefused() implements Answer {}

    /** The connection failed for another reason. */
    record Unreachable(String reason) implements Answer {}

    /** The connection was established, but the server gave no valid answer. */
    record NoAnswer(String reason) implements Answer {}

    /**
     * Connects and sends the request.
     *
     * <p><b>Blocks</b> as {@link TextConnection#open} does, plus {@link #ANSWER_TIMEOUT}.
     */
    Answer send() {
        TextConnection connection;
        try {
            connection = TextConnection.open(server.host(), server.port());
        } catch (IOException e) {
            return unreachable(e);
        }
        Answer answer = ask(connection);
        if (!(answer instanceof Granted)) {
            connection.close();
        }
        return answer;
    }

    /** Sends the request on a new thread, which passes the answer to {@code then}. */
    void sendInBackground(Consumer<Answer> then) {
        Thread thread = new Thread(
                () -> {
                    Answer answer;
                    try {
                        answer = send();
                    } catch (RuntimeException e) {
                        // The caller waits for an answer, so a failure must also become an answer.
                        answer = new NoAnswer(OneLineEscaper.of(e.toString()));
                    }
                    then.accept(answer);
                },
                "lock-request");
        thread.setDaemon(true);
        thread.start();
    }

    private static Answer unreachable(IOException e) {

        if (SystemError.of(e) == SystemError.CONNECTION_REFUSED) {
            return new ConnectionRefused();
        }
        if (e instanceof UnknownHostException unknown) {
            return new Unreachable(SystemError.wordsOfResolver(unknown).orElse("Name or service not known"));
        }
        if (e instanceof SocketTimeoutException) {
            return new Unreachable("Connection timed out");
        }
        return new Unreachable(OneLineEscaper.of(String.valueOf(e.getMessage())));
    }

    private Answer ask(TextConnection connection) {
        String clientId = server.clientId().map(id -> ",client-id:" + id).orElse("");
        try {
            long askedNanos = System.nanoTime();
            // The original ignores unknown parameters. Claviger answers this one with a token.
            connection.send("lock,name:" + lockName + clientId + ",info:1");
            Optional<String> line = connection.readLine(ANSWER_TIMEOUT.toNanos());
            return line.map(l -> understand(connection, l, askedNanos))
                    .orElseGet(() -> new NoAnswer("no response within " + ANSWER_TIMEOUT.toSeconds() + " s"));
        } catch (IOException e) {
            return new NoAnswer(OneLineEscaper.of(String.valueOf(e.getMessage())));
        }
    }

    private static Answer understand(TextConnection connection, String line, long askedNanos) {
        String[] codeAndRest = line.split(",", 2);
        return switch (codeAndRest[0]) {
            case "ok" -> new Granted(connection, line.startsWith("ok,token:"), askedNanos);
            case "not-granted" -> new NotGranted(Optional.empty());
            case "err" ->
                new NotGranted(Optional.of(
                        codeAndRest.length == 1 ? "the server gave no reason" : OneLineEscaper.of(codeAndRest[1])));
            default -> new NoAnswer("unexpected response '" + OneLineEscaper.of(line) + "'");
        };
    }
}

package io.claviger.server.text;

import io.claviger.server.ClavigerServer;
import io.claviger.server.LateAnswers;
import io.claviger.server.ServerConfig;
import io.claviger.server.TestWait;
import java.net.InetSocketAddress;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A server with a text front on a free port, and methods to check its state. */
final class TextServer implements AutoCloseable {
    private static final Pattern LOCK_COUNT = Pattern.compile("\"lock_count\": (\\d+)");

    private final ClavigerServer server;

    TextServer() {
        this(ServerConfig.builder());
    }

    TextServer(ServerConfig.Builder config) {
        this(LateAnswers.start(config.textPort(0).grpcPort(ServerConfig.OFF).build()));
    }

    TextServer(ClavigerServer server) {
        this.server = server;
    }

    ClavigerServer server() {
        return server;
    }

    InetSocketAddress address() {
        return server.fronts().get(0).address();
    }

    Wire connect() {
        return new Wire(address());
    }

    /** Connects and acquires a lock, which must be free. */
    Wire holder(String name) {
        Wire wire = connect();
        String response = wire.ask("lock,name:" + name);
        if (!response.equals("ok")) {
            throw new AssertionError("expected ok for " + name + " but got " + response);
        }
        return wire;
    }

    /** Connects in session mode. */
    Wire session() {
        Wire wire = connect();
        String response = wire.ask(".session");
        if (!response.equals("session")) {
            throw new AssertionError("expected session but got " + response);
        }
        return wire;
    }

    /** Returns whether the lock is free now. */
    boolean isFree(String name) {
        try (Wire wire = connect()) {
            return wire.ask("lock,name:" + name).equals("ok")
                    && wire.ask("release").equals("released");
        }
    }

    void awaitFree(String name) {
        await(() -> isFree(name), name + " to be free");
    }

    String stats() {
        try (Wire wire = connect()) {
            return wire.ask(".stats");
        }
    }

    int lockCount() {
        Matcher matcher = LOCK_COUNT.matcher(stats());
        if (!matcher.find()) {
            throw new AssertionError("no lock_count");
        }
        return Integer.parseInt(matcher.group(1));
    }

    /** Waits for a condition, with a time limit. */
    static void await(BooleanSupplier condition, String what) {
        TestWait.until(condition, what);
    }

    @Override
    public void close() {
        server.close();
    }
}

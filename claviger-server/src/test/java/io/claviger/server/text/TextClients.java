package io.claviger.server.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The usual exchanges of the text protocol with a {@link TestServer}. */
public final class TextClients {
    private static final Pattern LOCK_COUNT = Pattern.compile("\"lock_count\": (\\d+)");

    private TextClients() {}

    /** Connects and acquires a lock, which must be free. */
    static RawSocket holder(TestServer server, String name) {
        RawSocket client = new RawSocket(server.text());
        assertThat(client.ask("lock,name:" + name)).as(name).isEqualTo("ok");
        return client;
    }

    /** Connects in session mode. */
    static RawSocket session(TestServer server) {
        RawSocket client = new RawSocket(server.text());
        assertThat(client.ask(".session")).isEqualTo("session");
        return client;
    }

    /** Tries to lock the name, and returns the response. A granted lock ends with the connection, a little later. */
    public static String tryByText(TestServer server, String name) {
        try (RawSocket client = new RawSocket(server.text())) {
            return client.ask("lock,name:" + name);
        }
    }

    /** Returns whether the lock is free now. */
    static boolean isFree(TestServer server, String name) {
        try (RawSocket client = new RawSocket(server.text())) {
            return client.ask("lock,name:" + name).equals("ok")
                    && client.ask("release").equals("released");
        }
    }

    static String stats(TestServer server) {
        try (RawSocket client = new RawSocket(server.text())) {
            return client.ask(".stats");
        }
    }

    static int lockCount(TestServer server) {
        Matcher matcher = LOCK_COUNT.matcher(stats(server));
        assertThat(matcher.find()).as("lock_count").isTrue();
        return Integer.parseInt(matcher.group(1));
    }
}

package io.claviger.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * A PostgreSQL server for the tests of one JVM. The script {@code lab/database} of Claviger's repository starts it at its
 * first use. Without the server's programs, tests are skipped. Thread-safe.
 */
public final class PostgresServer {
    private static final Path SCRIPT = Path.of(System.getProperty("claviger.root", ".."), "lab", "database");
    private static final int PROGRAMS_ARE_MISSING = 3;

    /** Guarded by the class, like the field below. */
    private static @Nullable String server;

    private static int databases;

    private PostgresServer() {}

    /** Creates a database, runs statements in it, and returns its JDBC URL. The URL has a query, with the user. */
    public static synchronized String newDatabase(String... statements) {
        if (server == null) {
            server = start();
        }
        String name = "test" + ++databases;
        execute(server, "CREATE DATABASE " + name);
        String url = server.replace("/postgres?", "/" + name + "?");
        for (String statement : statements) {
            execute(url, statement);
        }
        return url;
    }

    private static void execute(String url, String sql) {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }

    private static String start() {
        try {
            // Not below the build's folder: PostgreSQL may run as another user.
            String folder = Files.createTempDirectory("claviger-postgresql").toString();
            String url = run("start", "postgresql", folder);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> run("stop", folder)));
            return url;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static String run(String... arguments) {
        List<String> command = new ArrayList<>(List.of(SCRIPT.toString()));
        command.addAll(List.of(arguments));
        try {
            Process script = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            int status = script.onExit().join().exitValue();
            Assumptions.assumeTrue(status != PROGRAMS_ARE_MISSING, "skipped: PostgreSQL is not installed");
            if (status != 0) {
                throw new IOException(command + " ended with " + status);
            }
            return output.strip();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}

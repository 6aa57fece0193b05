package io.claviger.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/** Runs a lab program. Wrong arguments end it with exit status 2, and a failure ends it with status 1 and a one-line message. */
public final class Load {
    private Load() {}

    /** The body of a lab program. */
    public interface ProgramBody {
        /** Returns whether the measured service worked correctly. */
        boolean run() throws IOException, InterruptedException, ExecutionException, TimeoutException;
    }

    /** Reads the arguments of a program. */
    public interface ArgumentReader {
        ProgramBody read();
    }

    public static void main(String program, String usage, ArgumentReader reader) {
        ProgramBody body;
        try {
            body = reader.read();
        } catch (IllegalArgumentException wrong) {
            System.err.println(program + ": " + wrong.getMessage());
            System.err.println("usage: " + usage);
            System.exit(2);
            return;
        }
        // Uses exit, because a thread that hangs in the service must not keep the program alive.
        System.exit(status(program, body));
    }

    /** Returns the command that starts a lab program in a small JVM. */
    public static List<String> command(Class<?> program, String... args) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.util.logging.config.file=/dev/null",
                "-Dslf4j.internal.verbosity=ERROR",
                "-cp",
                System.getProperty("java.class.path"),
                program.getName()));
        command.addAll(List.of(args));
        return command;
    }

    private static int status(String program, ProgramBody body) {
        try {
            return body.run() ? 0 : 1;
        } catch (IOException | ExecutionException | TimeoutException | RuntimeException failed) {
            Throwable cause = failed.getCause();
            System.err.println(program + ": " + failed + (cause == null ? "" : ", since " + cause));
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
        return 1;
    }
}

package io.claviger.lab.compatibility;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;

/**
 * Runs commands of {@code claviger} one after another, which saves the start of a JVM for each. A line of the input has
 * the arguments, with tabs between them. The output of a command ends with a NUL, its exit status and a line end.
 *
 * <p>The command line has no public way to run without ending the JVM. All releases have the method that this class calls.
 */
public final class CommandRunner {
    private CommandRunner() {}

    /** Runs commands until the input ends. */
    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        Method run = Class.forName("io.claviger.cli.ClavigerCommand").getDeclaredMethod("run", String[].class);
        run.setAccessible(true);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            Object status = run.invoke(null, (Object) line.split("\t", -1));
            System.out.println("\0" + status);
        }
    }
}

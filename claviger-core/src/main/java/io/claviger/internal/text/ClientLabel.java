package io.claviger.internal.text;

import io.claviger.engine.EngineLimits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Builds the label of a client. People see it beside the locks that the client holds. */
public enum ClientLabel {
    /** For a server, such as {@code ada@db1 pid 4711 backup}. */
    SERVER(true, EngineLimits.MAX_LABEL_LENGTH),

    /** For a DynamoDB table: short, and without the user. Every item contains the label, and a longer item costs more. */
    TABLE(false, 256);

    /** Tests hide {@code /proc} with the property. */
    private static final Path HOST_NAME =
            Path.of(System.getProperty("claviger.procfs", "/proc"), "sys/kernel/hostname");

    private final boolean withUser;
    private final int maxLength;

    ClientLabel(boolean withUser, int maxLength) {
        this.withUser = withUser;
        this.maxLength = maxLength;
    }

    /** Returns the command that started this program, without its arguments. */
    public static String program() {
        return System.getProperty("sun.java.command", "java").split(" ", 2)[0];
    }

    /** Returns the default label, with the host, the process id and the program. */
    public String ofThisProcess(String program) {
        String user = withUser ? System.getProperty("user.name", "").replaceAll("\\s", "_") : "";
        return truncate((user.isEmpty() ? "" : user + "@") + host() + " pid " + pid() + " " + program);
    }

    /** Returns the id of this process. The JVM of {@code claviger run} ignores signals, so it has that of its supervisor. */
    public static long pid() {
        return Long.getLong("claviger.pid", ProcessHandle.current().pid());
    }

    /** Truncates a text to the maximum length, never in the middle of a character. */
    public String truncate(String text) {
        if (text.length() <= maxLength) {
            return text;
        }
        return text.substring(0, Character.isHighSurrogate(text.charAt(maxLength - 1)) ? maxLength - 1 : maxLength);
    }

    /** Returns the host name without the JDK's method, which queries a name server and may take seconds. */
    public static String host() {
        try {
            return Files.readString(HOST_NAME).strip();
        } catch (IOException elsewhere) {
            String name = System.getenv("HOSTNAME");
            return Optional.ofNullable(name)
                    .or(() -> Optional.ofNullable(System.getenv("COMPUTERNAME")))
                    .orElseGet(() -> SystemHostName.NAME);
        }
    }

    /** Asks {@code uname} once, on a system without {@code /proc}. Shells do not export {@code HOSTNAME} there. */
    private static final class SystemHostName {
        static final String NAME = read();

        private SystemHostName() {}

        private static String read() {
            try (InputStream output = new ProcessBuilder("/bin/sh", "-c", "PATH=/usr/bin:/bin uname -n")
                    .start()
                    .getInputStream()) {
                String name = new String(output.readAllBytes(), StandardCharsets.UTF_8).strip();
                return name.isEmpty() ? "unknown-host" : name;
            } catch (IOException | SecurityException unavailable) {
                return "unknown-host";
            }
        }
    }
}

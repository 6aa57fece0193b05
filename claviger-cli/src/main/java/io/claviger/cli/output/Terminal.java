package io.claviger.cli.output;

import io.claviger.cli.process.CallerEnvironment;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and changes the settings of the terminal. Java has no API for this, so the class calls {@code stty}. */
public final class Terminal {
    private static final File TTY = new File("/dev/tty");
    private static final Pattern SIZE = Pattern.compile("(\\d{1,4}) (\\d{1,4})");
    private static final int LIMIT_SECONDS = 2;
    private static final int DEFAULT_COLUMNS = 80;
    private static final int DEFAULT_ROWS = 24;

    public record Size(int rows, int columns) {}

    private Terminal() {}

    /**
     * Returns the size of the terminal on standard output; empty if standard output is not a terminal. The variables
     * {@code COLUMNS} and {@code LINES} override the size, as in other programs.
     */
    public static Optional<Size> size(Map<String, String> environment) {
        // Standard output must remain the terminal, so the result comes on standard error.
        Optional<String> output =
                runForOutput(new ProcessBuilder("/bin/sh", "-c", "test -t 1 && { stty size <&1 >&2; :; }")
                        .redirectOutput(ProcessBuilder.Redirect.INHERIT));
        return output.map(text -> {
            Matcher matcher = SIZE.matcher(text.strip());
            boolean known = matcher.matches();
            return new Size(
                    number(environment.get("LINES"), known ? matcher.group(1) : "", DEFAULT_ROWS),
                    number(environment.get("COLUMNS"), known ? matcher.group(2) : "", DEFAULT_COLUMNS));
        });
    }

    /**
     * Returns whether the user's locale supports only ASCII. The launcher replaces such a locale for Java, and keeps
     * the original name in a variable.
     */
    public static boolean isAscii(Map<String, String> environment) {
        return environment.containsKey(CallerEnvironment.ORIGINAL_LOCALE_VARIABLE);
    }

    /** Returns the number of columns of the terminal, or {@link TablePrinter#UNLIMITED} if there is no terminal. */
    public static int columns(Map<String, String> environment) {
        return size(environment).map(Size::columns).orElse(TablePrinter.UNLIMITED);
    }

    /** Returns whether standard output or standard error is a terminal, so that a person sees the command. */
    public static boolean isInteractive() {
        try {
            return new ProcessBuilder("/bin/sh", "-c", "test -t 1 || test -t 2")
                            .inheritIO()
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException none) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns whether standard input is a terminal, so that the user can be asked. */
    public static boolean isInput() {
        return runForOutput(
                        new ProcessBuilder("/bin/sh", "-c", "test -t 0").redirectInput(ProcessBuilder.Redirect.INHERIT))
                .isPresent();
    }

    /** Asks a question, and returns whether the user has typed yes. <b>Blocks</b> for a line of standard input. */
    public static boolean confirms(PrintWriter err, String question) {
        err.print(question + " [y/N] ");
        err.flush();
        try {
            String input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
            return input != null && input.strip().matches("(?i)y|yes");
        } catch (IOException unanswered) {
            return false;
        }
    }

    /**
     * Makes the terminal deliver each key at once, and without echo. Returns the previous settings for
     * {@link #restore}; empty if the change failed.
     */
    public static Optional<String> raw() {
        Optional<String> before = stty("-g").map(String::strip);
        // Ctrl-Z is disabled. It would suspend the process and leave the terminal in this mode, and Java cannot prevent
        // that.
        return before.flatMap(state -> stty("-icanon", "-echo", "min", "1", "susp", "undef"))
                .flatMap(done -> before);
    }

    public static void restore(String state) {
        stty(state);
    }

    private static Optional<String> stty(String... arguments) {
        List<String> command = new java.util.ArrayList<>(List.of("stty"));
        command.addAll(List.of(arguments));
        return runForOutput(new ProcessBuilder(command).redirectInput(TTY).redirectErrorStream(true));
    }

    /**
     * Runs a command and returns its output; empty if the command fails. Reads standard error, or both streams if they
     * are merged.
     */
    private static Optional<String> runForOutput(ProcessBuilder builder) {
        try {
            Process process = builder.start();
            boolean merged = builder.redirectErrorStream();
            String text = new String(
                    (merged ? process.getInputStream() : process.getErrorStream()).readAllBytes(),
                    StandardCharsets.UTF_8);
            boolean ended = process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS);
            return ended && process.exitValue() == 0 ? Optional.of(text) : Optional.empty();
        } catch (IOException none) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    private static int number(@org.jspecify.annotations.Nullable String first, String second, int otherwise) {
        for (String text : new String[] {first == null ? "" : first, second}) {
            if (text.matches("[1-9][0-9]{0,3}")) {
                return Integer.parseInt(text);
            }
        }
        return otherwise;
    }
}

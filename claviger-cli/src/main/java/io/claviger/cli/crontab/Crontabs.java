package io.claviger.cli.crontab;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.crontab.CrontabParser.Users;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.LockFormatter;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The crontabs that this user can read: its own, {@code /etc/crontab} and those in {@code /etc/cron.d}, or else only the
 * file that {@value #VARIABLE} names. Not thread-safe.
 */
public final class Crontabs {
    /** The variable that names a crontab which is elsewhere. */
    public static final String VARIABLE = "CLAVIGER_CRONTAB";

    private static final int MAX_MIB = 4;

    private final CliContext context;
    private final String wanted;
    private final List<CrontabLine> lines = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    private Crontabs(CliContext context, String wanted) {
        this.context = context;
        this.wanted = wanted;
    }

    /**
     * Reads all lines. <b>Blocks</b> for {@code crontab -l}.
     *
     * @throws BadOptionException if {@value #VARIABLE} names a file that cannot be read
     */
    public static Crontabs read(CliContext context) throws InterruptedException {
        return read(context, "");
    }

    /** Like {@link #read(CliContext)}, but it may leave out the lines of other jobs than one. */
    public static Crontabs read(CliContext context, String job) throws InterruptedException {
        Crontabs all = new Crontabs(context, job);
        if (all.isNamed()) {
            all.addFile(new File(Objects.requireNonNull(context.environment().get(VARIABLE))), Users.UNKNOWN);
            if (!all.problems.isEmpty()) {
                throw new BadOptionException(
                        all.problems.get(0) + ". Correct " + VARIABLE + ", or the mode of that file");
            }
        } else {
            all.addOwn();
            all.addThoseOfSystem();
        }
        return all;
    }

    /** Returns whether the lines come from the file of {@value #VARIABLE}. */
    public boolean isNamed() {
        return !context.environment().getOrDefault(VARIABLE, "").isEmpty();
    }

    private void addOwn() throws InterruptedException {
        for (String folder : (context.environment().getOrDefault("PATH", "") + ":/usr/bin:/bin").split(":", -1)) {
            File program = new File(folder, "crontab");
            if (folder.startsWith("/") && program.isFile() && program.canExecute()) {
                addOutputOf(program);
                return;
            }
        }
    }

    private void addOutputOf(File program) throws InterruptedException {
        try {
            Process list = new ProcessBuilder(program.getPath(), "-l").start();
            String text = textOf(list.getInputStream());
            String errors = textOf(list.getErrorStream()).strip();
            if (list.waitFor() == 0) {
                lines.addAll(CrontabParser.parse("crontab", text, Users.NOT_NAMED, wanted));
            } else if (!errors.contains("no crontab") && !errors.contains("No such file")) {
                throw new IOException(errors);
            }
        } catch (IOException failed) {
            problems.add("crontab -l has failed: " + failed.getMessage());
        }
    }

    private void addThoseOfSystem() {
        File main = inEtc("crontab");
        if (main.exists()) {
            addFile(main, Users.NAMED);
        }
        File[] parts = Objects.requireNonNullElse(inEtc("cron.d").listFiles(), new File[0]);
        Arrays.sort(parts);
        for (File part : parts) {
            // Debian's cron leaves out files such as shop.dpkg-old.
            if (part.isFile() && part.getName().matches("[-\\w]+")) {
                addFile(part, Users.NAMED);
            }
        }
    }

    private File inEtc(String name) {
        return context.hostFolder().resolveSibling(name).toFile();
    }

    private void addFile(File file, Users users) {
        try {
            lines.addAll(CrontabParser.parse(file.getPath(), textOf(new FileInputStream(file)), users, wanted));
        } catch (IOException failed) {
            boolean namesFile = failed instanceof FileNotFoundException;
            problems.add("cannot read " + (namesFile ? "" : file + ": ") + failed.getMessage());
        }
    }

    /** Cron knows only bytes, so a comment in another encoding is no mistake. */
    private static String textOf(InputStream source) throws IOException {
        try (source) {
            byte[] bytes = source.readNBytes(MAX_MIB << 20);
            if (source.read() >= 0) {
                throw new IOException("it has more than " + MAX_MIB + " MiB");
            }
            String text = new String(bytes, StandardCharsets.UTF_8);
            return text.startsWith("\uFEFF") ? text.substring(1) : text;
        }
    }

    /** Returns the lines, in the order of their files. */
    public List<CrontabLine> lines() {
        return lines;
    }

    /** Describes each crontab that exists, but could not be read. */
    public List<String> problems() {
        return problems;
    }

    /**
     * Returns the job with a name.
     *
     * @throws BadOptionException unless there is exactly one, and its lines can run once
     */
    public CrontabJob job(String name) {
        List<CrontabLine> own = new ArrayList<>();
        for (CrontabLine line : lines) {
            if (line.command().contains(name)
                    && line.mark().filter(mark -> mark.name().equals(name)).isPresent()) {
                own.add(line);
            }
        }
        if (own.isEmpty()) {
            throw new BadOptionException("no line of "
                    + (isNamed() ? context.environment().get(VARIABLE) : "crontab -l, /etc/crontab or /etc/cron.d")
                    + " has the mark " + LockFormatter.quoted(CrontabLine.MARK + name + ")")
                    + problems.stream().map(problem -> "; " + problem).collect(Collectors.joining())
                    + ". Run claviger cron check. If the crontab is elsewhere, set " + VARIABLE + " to its file");
        }
        return new CrontabJob(name, own);
    }

    /** Returns the variables that cron gives a line of this user. */
    public Map<String, String> environmentOf(CrontabLine line) {
        Map<String, String> variables = new HashMap<>();
        if (isNamed()) {
            // The schedulers of containers pass their own environment on.
            variables.putAll(context.environment());
        } else {
            variables.put("PATH", "/usr/bin:/bin");
            variables.putAll(ofLogins());
            variables.put("HOME", System.getProperty("user.home"));
            variables.put("LOGNAME", System.getProperty("user.name"));
        }
        variables.putAll(line.variables());
        return variables;
    }

    private Map<String, String> ofLogins() {
        try {
            return CrontabParser.variables(textOf(new FileInputStream(inEtc("environment"))));
        } catch (IOException absent) {
            return Map.of();
        }
    }

    /** Returns the user of a line, unless that is this one. */
    public static Optional<String> otherUserOf(CrontabLine line) {
        return line.user().filter(user -> !user.equals(System.getProperty("user.name")));
    }
}

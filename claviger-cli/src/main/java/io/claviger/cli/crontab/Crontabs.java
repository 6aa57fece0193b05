package io.claviger.cli.crontab;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.crontab.CronKind.Rule;
import io.claviger.cli.crontab.CrontabParser.Users;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.process.CronProcess;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The crontabs that this user can read: its own, {@code /etc/crontab} and those in {@code /etc/cron.d}, or else only the
 * file that {@value #VARIABLE} names. Not thread-safe.
 */
public final class Crontabs {
    /** The variable that names a crontab which is elsewhere. */
    public static final String VARIABLE = "CLAVIGER_CRONTAB";

    private static final int MAX_MIB = 4;

    private final CliContext context;
    private final Cron cron;
    private final String wanted;
    private final List<CrontabLine> lines = new ArrayList<>();
    private final List<CrontabLine> leftOut = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    private Crontabs(CliContext context, Cron cron, String wanted) {
        this.context = context;
        this.cron = cron;
        this.wanted = wanted;
    }

    /**
     * Reads all lines by the rules of the cron that runs on this host. <b>Blocks</b> for {@code crontab -l}.
     *
     * @throws BadOptionException if {@value #VARIABLE} names a file that cannot be read
     */
    public static Crontabs ofHost(CliContext context) throws InterruptedException {
        Crontabs all = read(context, Cron.ofHost(context), "");
        Optional<String> kind = all.lines.stream()
                .map(line -> line.variables().get(Cron.KIND_VARIABLE))
                .filter(Objects::nonNull)
                .findFirst();
        if (kind.isEmpty()) {
            return all;
        }
        Map<String, String> variables = new HashMap<>(context.environment());
        variables.put(Cron.KIND_VARIABLE, kind.get());
        return read(context, Cron.ofHost(context.withEnvironment(variables)), "");
    }

    /** Like {@link #ofHost}, for a cron that is known. It may leave out the lines of other jobs than one. */
    public static Crontabs read(CliContext context, Cron cron, String job) throws InterruptedException {
        Crontabs all = new Crontabs(context, cron, job);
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

    /** Returns the cron by whose rules the lines were read. */
    public Cron cron() {
        return cron;
    }

    /** Returns whether the lines come from the file of {@value #VARIABLE}. */
    public boolean isNamed() {
        return isNamedIn(context.environment());
    }

    static boolean isNamedIn(Map<String, String> environment) {
        return !environment.getOrDefault(VARIABLE, "").isEmpty();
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
                lines.addAll(CrontabParser.parse("crontab", text, Users.NOT_NAMED, cron.kind(), wanted));
            } else if (!errors.contains("no crontab") && !errors.contains("No such file")) {
                throw new IOException(errors);
            }
        } catch (IOException failed) {
            problems.add("crontab -l has failed: " + failed.getMessage());
        }
    }

    private void addThoseOfSystem() {
        // Without a known kind, only the files that each cron reads are sure to count.
        CronKind kind = cron.kind() == CronKind.UNKNOWN ? CronKind.DEBIAN : cron.kind();
        List<File> files = new ArrayList<>(filesIn(inEtc("cron.d")));
        files.addFirst(inEtc("crontab"));
        for (File file : files) {
            if (!kind.readsSystemFile(file.getName())) {
                leftOut.addAll(markedLinesOf(file, Users.NAMED));
            } else if (file.exists()) {
                addFile(file, Users.NAMED);
            }
        }
    }

    private static List<File> filesIn(File folder) {
        return Stream.of(Objects.requireNonNullElse(folder.listFiles(File::isFile), new File[0]))
                .sorted()
                .toList();
    }

    private List<CrontabLine> markedLinesOf(File file, Users users) {
        try {
            return parse(file, users).stream()
                    .filter(line -> line.mark().isPresent())
                    .toList();
        } catch (IOException _) {
            return List.of();
        }
    }

    private List<CrontabLine> parse(File file, Users users) throws IOException {
        return CrontabParser.parse(file.getPath(), textOf(new FileInputStream(file)), users, cron.kind(), wanted);
    }

    private File inEtc(String name) {
        return Cron.etc(context).resolve(name).toFile();
    }

    private void addFile(File file, Users users) {
        try {
            lines.addAll(parse(file, users));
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

    /** Returns the marked lines in the files of {@code /etc} that the cron does not read, or may not if it is unknown. */
    public List<CrontabLine> leftOut() {
        return leftOut;
    }

    /** Returns the marked lines in the users' own crontabs, by the user. Only root can read them. */
    public Map<String, List<CrontabLine>> ofUsers() {
        File spool = Cron.etc(context).resolveSibling("var/spool/cron").toFile();
        Map<String, List<CrontabLine>> all = new TreeMap<>();
        for (File folder : isNamed() ? List.<File>of() : List.of(spool, new File(spool, "crontabs"))) {
            filesIn(folder).forEach(file -> all.put(file.getName(), markedLinesOf(file, Users.NOT_NAMED)));
        }
        return all;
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
        List<CrontabLine> own = withMark(lines, name);
        if (own.isEmpty() && cron.kind() == CronKind.UNKNOWN) {
            // Some cron has started the line, so it reads such a file.
            own = withMark(leftOut, name).stream()
                    .filter(line -> cron.kind().readsSystemFile(new File(line.file()).getName()))
                    .toList();
        }
        if (own.isEmpty()) {
            throw new BadOptionException("no line of "
                    + (isNamed() ? context.environment().get(VARIABLE) : "crontab -l, /etc/crontab or /etc/cron.d")
                    + " has the mark " + LockFormatter.quoted(CrontabLine.MARK + name + ")")
                    + problems.stream().map(problem -> "; " + problem).collect(Collectors.joining())
                    + ". Run claviger cron check. If the crontab is elsewhere, or its user may not list it, set "
                    + VARIABLE + " to a file with its lines");
        }
        return new CrontabJob(name, own);
    }

    /** Returns whether a line that cron reads has a mark with this name. */
    public boolean hasJob(String name) {
        return !withMark(lines, name).isEmpty();
    }

    private static List<CrontabLine> withMark(List<CrontabLine> some, String name) {
        List<CrontabLine> own = new ArrayList<>();
        for (CrontabLine line : some) {
            if (line.command().contains(name)
                    && line.mark().filter(mark -> mark.name().equals(name)).isPresent()) {
                own.add(line);
            }
        }
        return own;
    }

    /** Returns the directory in which cron starts a line with these variables; empty if it is unknown. */
    public Optional<File> directoryOf(Map<String, String> variables) {
        if (!cron.kind().has(Rule.STAYS_IN_ITS_DIRECTORY) && !isOfUnknownScheduler()) {
            return Optional.of(new File(variables.getOrDefault("HOME", "/")));
        }
        return cron.process().map(daemon -> daemon.directory().toFile()).filter(File::isDirectory);
    }

    /** The schedulers of containers read a file in another place. They pass their own variables on. */
    private boolean isOfUnknownScheduler() {
        return isNamed() && cron.kind() == CronKind.UNKNOWN;
    }

    /** Returns the variables that cron gives a line of this user. */
    public Map<String, String> environmentOf(CrontabLine line) {
        Map<String, String> variables = new HashMap<>();
        if (cron.kind().has(Rule.PASSES_OWN_VARIABLES) || isOfUnknownScheduler()) {
            variables.putAll(cron.process().flatMap(CronProcess::variables).orElse(context.environment()));
        } else {
            variables.put("PATH", "/usr/bin:/bin");
            variables.putAll(ofLogins());
            Optional.ofNullable(context.environment().get(VARIABLE)).ifPresent(file -> variables.put(VARIABLE, file));
        }
        if (!cron.kind().has(Rule.STAYS_IN_ITS_DIRECTORY) && !isOfUnknownScheduler()) {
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

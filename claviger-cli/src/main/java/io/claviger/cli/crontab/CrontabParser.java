package io.claviger.cli.crontab;

import io.claviger.cli.crontab.CronKind.Rule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Splits the text of a crontab into its lines, as cron does. It leaves the meaning of the fields to its callers. */
final class CrontabParser {
    /** Whether the lines of a file name a user. */
    enum Users {
        NAMED,
        NOT_NAMED,
        /** The file may be of either kind, so a single word before a mark counts as a user. */
        UNKNOWN
    }

    private static final int TIME_FIELDS = 5;

    private CrontabParser() {}

    /** @param wanted the text that a line must contain. Each start of a job reads the whole file, and needs few lines */
    static List<CrontabLine> parse(String file, String text, Users users, CronKind kind, String wanted) {
        List<CrontabLine> lines = new ArrayList<>();
        Map<String, String> variables = new HashMap<>();
        String[] rows = text.split("\n", -1);
        for (int at = 0; at < rows.length; at++) {
            int number = at + 1;
            StringBuilder joined = new StringBuilder(rows[at]);
            while (kind.has(Rule.BACKSLASH_JOINS_LINES) && rows[at].endsWith("\\") && at + 1 < rows.length) {
                joined.deleteCharAt(joined.length() - 1).append(rows[++at]);
            }
            int comment = kind.has(Rule.HASH_ENDS_LINE) ? joined.indexOf("#") : -1;
            String row = (comment < 0 ? joined.toString() : joined.substring(0, comment)).stripLeading();
            if (!row.isEmpty() && row.charAt(0) != '#' && !setsVariable(row, kind, variables) && row.contains(wanted)) {
                lines.add(line(file + ":" + number, row, users, Map.copyOf(variables)));
            }
        }
        if (kind.has(Rule.VARIABLES_COUNT_FOR_ALL_LINES)) {
            Map<String, String> last = Map.copyOf(variables);
            lines.replaceAll(line -> new CrontabLine(line.place(), line.schedule(), line.user(), line.command(), last));
        }
        return lines;
    }

    /** Returns the variables of a file that has nothing else. */
    static Map<String, String> variables(String text) {
        Map<String, String> variables = new HashMap<>();
        text.lines()
                .map(String::strip)
                .filter(row -> !row.isEmpty())
                .forEach(row -> setsVariable(row, CronKind.UNKNOWN, variables));
        return variables;
    }

    private static boolean setsVariable(String row, CronKind kind, Map<String, String> variables) {
        int equals = "0123456789*@-#".indexOf(row.charAt(0)) < 0 ? row.indexOf('=') : -1;
        if (equals > 0 && kind.has(Rule.SETS_ONLY_SHELL_AND_PATH)) {
            // The value is one word, with any quotes.
            if (List.of("SHELL", "PATH").contains(row.substring(0, equals))) {
                variables.put(
                        row.substring(0, equals), row.substring(equals + 1).split("[ \t]", 2)[0]);
            }
        } else if (equals > 0) {
            variables.put(unquoted(row.substring(0, equals)), unquoted(row.substring(equals + 1)));
        }
        return equals > 0;
    }

    private static String unquoted(String written) {
        String text = written.strip();
        boolean isQuoted =
                text.length() > 1 && "'\"".indexOf(text.charAt(0)) >= 0 && text.endsWith(text.substring(0, 1));
        return isQuoted ? text.substring(1, text.length() - 1) : text;
    }

    private static CrontabLine line(String place, String row, Users users, Map<String, String> variables) {
        // With a minus sign, cronie does not log the line.
        String fields = row.startsWith("-") ? row.substring(1) : row;
        int count = fields.startsWith("@") ? 1 : TIME_FIELDS;
        List<String> parts = List.of(fields.split("[ \t]+", count + 1));
        String schedule = String.join(" ", parts.subList(0, Math.min(count, parts.size())));
        String command = parts.size() > count ? parts.get(count) : "";
        String[] withUser = command.split("[ \t]+", 2);
        boolean hasUser = withUser.length == 2
                && (users == Users.NAMED
                        || (users == Users.UNKNOWN
                                && withUser[1].startsWith(CrontabLine.MARK)
                                && withUser[0].matches("[A-Za-z_][-\\w.@$]*")));
        // With -n, cronie mails only failures.
        return new CrontabLine(
                place,
                schedule,
                hasUser ? Optional.of(withUser[0]) : Optional.empty(),
                (hasUser ? withUser[1] : command).replaceFirst("^-n[ \\t]+", ""),
                variables);
    }
}

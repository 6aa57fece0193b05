package io.claviger.cli.cron;

import io.claviger.cli.crontab.CronKind;
import io.claviger.cli.crontab.CronKind.Rule;
import io.claviger.cli.crontab.CrontabLine;
import io.claviger.cli.options.BadOptionException;
import java.io.File;

/** What cron hands to {@code bin/claviger-sh} for a marked line. */
record MarkedShell(String program, String command, String input) {
    /** @throws BadOptionException unless the crontab names such a shell above the line */
    static MarkedShell of(CrontabLine line, CronKind kind) {
        String shell = line.variables().getOrDefault("SHELL", "");
        if (!shell.matches("/(.*/)?claviger-(ba)?sh")) {
            throw new BadOptionException(
                    "a marked line needs the full path of claviger-sh or claviger-bash. Write above it:"
                            + " SHELL=/usr/bin/claviger-sh");
        }
        if (!new File(shell).canExecute()) {
            throw new BadOptionException("SHELL names " + shell + ", which cannot be executed. Correct that path");
        }
        StringBuilder[] parts = {new StringBuilder(), new StringBuilder()};
        int part = 0;
        boolean isEscaped = false;
        for (char next : line.command().stripTrailing().toCharArray()) {
            boolean isSpecial = next == '%'
                    ? kind.has(Rule.PERCENT_STARTS_INPUT)
                    : next == '\\' && isEscaped && part == 0 && kind.has(Rule.BACKSLASH_ESCAPES_ITSELF);
            if (!isSpecial) {
                parts[part].append(next);
            } else if (isEscaped) {
                parts[part].setCharAt(parts[part].length() - 1, next);
            } else {
                parts[1].append(part == 0 ? "" : "\n");
                part = 1;
            }
            isEscaped = next == '\\' && !isEscaped;
        }
        String input = parts[1].toString();
        return new MarkedShell(
                shell, parts[0].toString(), input.isEmpty() || input.endsWith("\n") ? input : input + "\n");
    }
}

package io.claviger.cli.crontab;

import java.util.Set;

/** A program that runs crontabs, with the rules in which it differs from the others (SPEC O51). */
public enum CronKind {
    DEBIAN("Debian's cron", "[-\\w]+", Rule.PERCENT_STARTS_INPUT, Rule.BACKSLASH_ESCAPES_ITSELF),
    CRONIE(
            "cronie",
            "(?![.#]).*(?<!~|\\.rpmsave|\\.rpmorig|\\.rpmnew)",
            Rule.PERCENT_STARTS_INPUT,
            Rule.OBEYS_CRON_TZ,
            Rule.OBEYS_RANDOM_DELAY),
    BUSYBOX(
            "BusyBox's crond",
            "",
            Rule.PASSES_OWN_VARIABLES,
            Rule.SETS_ONLY_SHELL_AND_PATH,
            Rule.HASH_ENDS_LINE,
            Rule.BACKSLASH_JOINS_LINES,
            Rule.STEP_IS_NO_STAR,
            Rule.STEP_OF_DAYS_BEGINS_AT_ZERO),
    SUPERCRONIC(
            "supercronic",
            "",
            Rule.PASSES_OWN_VARIABLES,
            Rule.STAYS_IN_ITS_DIRECTORY,
            Rule.MAY_BRING_ITS_ZONES,
            Rule.VARIABLES_COUNT_FOR_ALL_LINES,
            Rule.OBEYS_CRON_TZ,
            Rule.STEP_IS_NO_STAR),

    /** Its rules are those that do no harm if they are wrong. {@link Cron} refuses a line for which more would matter. */
    UNKNOWN("cron", "(?![.#]).*(?<!~|\\.rpmsave|\\.rpmorig|\\.rpmnew)", Rule.OBEYS_RANDOM_DELAY);

    /** A rule that only some crons have. */
    public enum Rule {
        /** A {@code %} ends the command, and the rest is its input. A backslash before it makes it a character. */
        PERCENT_STARTS_INPUT,

        /** In the command, two backslashes become one. */
        BACKSLASH_ESCAPES_ITSELF,

        /** A backslash at the end of a line continues it. */
        BACKSLASH_JOINS_LINES,

        /** A {@code #} begins a comment anywhere in a line, even within quotes. */
        HASH_ENDS_LINE,

        /** {@code CRON_TZ} names the zone of the schedules. */
        OBEYS_CRON_TZ,

        /** It may know a zone that the host lacks. The C library takes such a zone for UTC. */
        MAY_BRING_ITS_ZONES,

        /** A line starts up to as many minutes late as {@code RANDOM_DELAY} says. */
        OBEYS_RANDOM_DELAY,

        /** A line inherits the variables of the daemon. */
        PASSES_OWN_VARIABLES,

        /** The crontab can set no variables but {@code SHELL}, {@code PATH} and {@code MAILTO}. */
        SETS_ONLY_SHELL_AND_PATH,

        /** The last value of a variable counts, also for the lines above it. */
        VARIABLES_COUNT_FOR_ALL_LINES,

        /** A line starts in the directory of the daemon, and not in the home directory. */
        STAYS_IN_ITS_DIRECTORY,

        /** A day field with a step after its star is a restriction, so it suffices that one of the two fields matches. */
        STEP_IS_NO_STAR,

        /** A step of 2 after the star means the even days of a month. */
        STEP_OF_DAYS_BEGINS_AT_ZERO
    }

    private final String title;
    private final String namesOfFiles;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
    private final Set<Rule> rules;

    /** @param namesOfFiles matches the files that it reads in {@code /etc/cron.d}; empty if it has no system crontabs */
    CronKind(String title, String namesOfFiles, Rule... rules) {
        this.title = title;
        this.namesOfFiles = namesOfFiles;
        this.rules = Set.of(rules);
    }

    /** Returns its name in a sentence. */
    public String title() {
        return title;
    }

    /** Returns whether it follows a rule. */
    public boolean has(Rule rule) {
        return rules.contains(rule);
    }

    /** Returns whether it reads {@code /etc/crontab}, or a file with this name in {@code /etc/cron.d}. */
    boolean readsSystemFile(String name) {
        return name.matches(namesOfFiles);
    }

    /** Returns a schedule in a form for which the standard rules give the times that this cron gives it. */
    public String inStandardForm(String schedule) {
        String[] fields = schedule.strip().split("\\s+", -1);
        if (fields.length != 5 || !has(Rule.STEP_IS_NO_STAR)) {
            return schedule;
        }
        boolean hasBothDays = !fields[2].equals("*") && !fields[4].equals("*");
        if (has(Rule.STEP_OF_DAYS_BEGINS_AT_ZERO)) {
            fields[2] = fields[2].replaceAll("\\*/([2-9]|[12]\\d|3[01])\\b", "$1-31/$1");
        }
        if (hasBothDays) {
            fields[2] = fields[2].replaceFirst("^\\*/(?!1$)", "1-31/");
            fields[4] = fields[4].replaceFirst("^\\*/(?!1$)", "0-6/");
        }
        return String.join(" ", fields);
    }
}

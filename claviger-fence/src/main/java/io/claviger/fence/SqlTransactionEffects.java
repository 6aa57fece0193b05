package io.claviger.fence;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The effects that the SQL of one call can have on a transaction, judged by the first words of its statements.
 *
 * <p>The meaning of quotes depends on settings of the session, so they are not parsed: every semicolon counts as the
 * start of a statement. A semicolon in a literal can therefore cause a needless check, but cannot hide a commit.
 */
final class SqlTransactionEffects {
    /** Stands for a change of a row through its result set. */
    static final SqlTransactionEffects ROW_CHANGE =
            new SqlTransactionEffects(List.of(new ClassifiedStatement(StatementKind.WORK, "")), false);

    private static final Pattern WORD = Pattern.compile("[A-Za-z]*");
    private static final Pattern LOCK_TABLES = Pattern.compile("(?i)LOCK\\s+TABLES?\\b");
    private static final Pattern TO = word("TO");
    private static final Pattern END = word("END");
    private static final Pattern TRANSACTION = word("TRANSACTION");
    private static final Pattern CHARACTERISTICS =
            word("TRANSACTION|(TRANSACTION|TX)_(ISOLATION|READ_ONLY|DEFERRABLE)");
    private static final Pattern MORE_THAN_A_SETTING =
            Pattern.compile("(?i)\\(|/\\*M?!|\\b(AUTOCOMMIT|PASSWORD|STATEMENT|ROLE|FOR)\\b");
    private static final Pattern ONLY_BEGIN = Pattern.compile("(?i)BEGIN(\\s+WORK)?\\s*");
    private static final Pattern ONLY_END = Pattern.compile("(?i)(COMMIT|ROLLBACK)\\s*");
    private static final Pattern SESSION_STATE =
            Pattern.compile("(?i)SELECT\\s+(@@[\\w.]+|(ROW_COUNT|FOUND_ROWS)\\(\\s*\\))(\\s+AS\\s+\\w+)?\\s*");

    private static final String COMMENTS = "--[^\\n]*+|/\\*(?!M?!).*?\\*/";

    /** The comments and quotes of each dialect, with its default settings. */
    private static final Pattern QUOTED_ON_POSTGRES = Pattern.compile("(?s)" + COMMENTS
            + "|\\b[Ee]'(?:[^'\\\\]++|\\\\.|'')*+'|'[^']*+'|\"[^\"]*+\"|(?<![\\w$])(\\$\\w*+\\$).*?\\1");

    private static final Pattern QUOTED_ON_MYSQL = Pattern.compile(
            "(?s)" + COMMENTS + "|#[^\\n]*+|'(?:[^'\\\\]++|\\\\.)*+'|\"(?:[^\"\\\\]++|\\\\.)*+\"|`[^`]*+`");

    /** The start of a routine's definition. The statements of its body do not run now. */
    private static final Pattern DEFINITION = Pattern.compile("(?is)(CREATE|ALTER)\\b.*\\bBEGIN\\b");

    private static final Pattern CHAIN = word("AND\\s+CHAIN");

    private enum StatementKind {
        /** Neither reads nor writes data, and keeps the transaction. */
        PASSIVE,
        /** Sets up the transaction. The database refuses it after a claim. */
        SETUP,
        WORK,
        /** Works, and may end the transaction: DDL and procedures on MariaDB and MySQL. */
        WORK_AND_COMMIT,
        COMMIT,
        ROLLBACK,
        ROLLBACK_TO_SAVEPOINT;

        boolean works() {
            return this == WORK || this == WORK_AND_COMMIT;
        }
    }

    private record ClassifiedStatement(StatementKind kind, String sql) {}

    private final List<ClassifiedStatement> parts;
    private final boolean hasLineComment;

    private SqlTransactionEffects(List<ClassifiedStatement> parts, boolean hasLineComment) {
        this.parts = parts;
        this.hasLineComment = hasLineComment;
    }

    /** Reads the text of a statement, or the texts of a batch. */
    static SqlTransactionEffects of(List<String> texts, boolean postgres) {
        List<ClassifiedStatement> parts = new ArrayList<>();
        for (String text : texts) {
            int from = afterComments(text, 0, postgres);
            while (from < text.length()) {
                int start = afterComments(text, from, postgres);
                String sql = text.substring(start, nextSemicolon(text, start));
                if (!sql.isEmpty()) {
                    parts.add(new ClassifiedStatement(postgres ? onPostgres(sql) : onMySql(sql), sql));
                }
                from = nextSemicolon(text, from) + 1;
            }
        }
        return new SqlTransactionEffects(
                parts, texts.stream().anyMatch(text -> text.contains("--") || text.contains("#")));
    }

    /**
     * Returns whether one call ends its transaction, which drops the claims, and then commits further work. Such a call is
     * refused, so here quotes are parsed.
     */
    static boolean commitsUnclaimedWork(List<String> texts, boolean postgres) {
        Pattern quoted = postgres ? QUOTED_ON_POSTGRES : QUOTED_ON_MYSQL;
        SqlTransactionEffects call = of(
                texts.stream().map(text -> quoted.matcher(text).replaceAll(" ")).toList(), postgres);
        boolean isClaimed = true;
        boolean hasUnclaimedWork = false;
        // After the end of a transaction, PostgreSQL is in auto-commit mode until the next BEGIN.
        boolean isAutoCommit = false;
        for (ClassifiedStatement part : call.parts) {
            if (DEFINITION.matcher(part.sql).lookingAt()) {
                break;
            }
            if (part.kind == StatementKind.COMMIT && hasUnclaimedWork) {
                return true;
            }
            if (part.kind == StatementKind.COMMIT || part.kind == StatementKind.ROLLBACK) {
                isClaimed = false;
                hasUnclaimedWork = false;
                isAutoCommit = postgres && !CHAIN.matcher(part.sql).find();
            } else if (part.kind == StatementKind.SETUP && !firstWord(part.sql).equals("SET")) {
                isAutoCommit = false;
            } else if (part.kind.works()) {
                hasUnclaimedWork = !isClaimed;
            }
        }
        return hasUnclaimedWork && isAutoCommit;
    }

    /** Adds a table to {@code LOCK TABLES} of MariaDB and MySQL. Returns any other text unchanged. */
    static String alsoLocking(String text, String table) {
        Matcher lock = LOCK_TABLES.matcher(text).region(afterComments(text, 0, false), text.length());
        return lock.lookingAt() && !text.contains(table)
                ? text.substring(0, lock.end()) + " " + table + " WRITE," + text.substring(lock.end())
                : text;
    }

    /** Whether it may read or write data. */
    boolean works() {
        return parts.stream().anyMatch(part -> part.kind.works());
    }

    /** Whether each statement that works is a {@code SELECT}. */
    boolean onlySelects() {
        return parts.stream()
                .allMatch(part -> !part.kind.works() || firstWord(part.sql).equals("SELECT"));
    }

    boolean mayCommit() {
        // PostgreSQL runs the statements after a ROLLBACK in auto-commit mode.
        return has(StatementKind.COMMIT)
                || has(StatementKind.WORK_AND_COMMIT)
                || parts.stream()
                        .dropWhile(part -> part.kind != StatementKind.ROLLBACK)
                        .anyMatch(part -> part.kind.works());
    }

    boolean mayDropClaims() {
        return mayCommit() || has(StatementKind.ROLLBACK) || has(StatementKind.ROLLBACK_TO_SAVEPOINT);
    }

    /** Whether its last statement is certain to end the transaction. */
    boolean ends() {
        if (parts.size() <= 1) {
            return has(StatementKind.COMMIT) || has(StatementKind.ROLLBACK);
        }
        // A literal or a block comment would have to be closed after these words, but a line comment would not.
        return !hasLineComment
                && ONLY_END.matcher(parts.get(parts.size() - 1).sql).matches();
    }

    /** Whether the database would refuse it after a claim. */
    boolean mustComeFirst() {
        return parts.stream().takeWhile(part -> !part.kind.works()).anyMatch(part -> part.kind == StatementKind.SETUP);
    }

    /** Returns the statements before the first work that set up or end a transaction. They can be run twice. */
    List<String> opening() {
        return parts.stream()
                .takeWhile(part -> !part.kind.works())
                .filter(part -> part.kind != StatementKind.PASSIVE)
                .map(ClassifiedStatement::sql)
                .toList();
    }

    private boolean has(StatementKind kind) {
        return parts.stream().anyMatch(part -> part.kind == kind);
    }

    /** In a transaction of PostgreSQL, neither DDL nor a procedure can commit. */
    private static StatementKind onPostgres(String sql) {
        return switch (firstWord(sql)) {
            case "BEGIN", "START" -> StatementKind.SETUP;
            case "SET" -> setting(sql);
            case "RESET", "SHOW", "SAVEPOINT", "RELEASE", "LOCK", "LISTEN", "UNLISTEN" -> StatementKind.PASSIVE;
            case "COMMIT", "END" -> StatementKind.COMMIT;
            case "PREPARE" -> TRANSACTION.matcher(sql).find() ? StatementKind.WORK_AND_COMMIT : StatementKind.WORK;
            case "ROLLBACK", "ABORT" -> rollback(sql);
            default -> StatementKind.WORK;
        };
    }

    /** On MariaDB and MySQL, many statements commit implicitly, so an unknown one is assumed to. */
    private static StatementKind onMySql(String sql) {
        return switch (firstWord(sql)) {
            case "SELECT" -> SESSION_STATE.matcher(sql).matches() ? StatementKind.PASSIVE : StatementKind.WORK;
            case "INSERT", "UPDATE", "DELETE", "REPLACE", "VALUES", "WITH", "TABLE", "DO" -> StatementKind.WORK;
            case "SET" -> MORE_THAN_A_SETTING.matcher(sql).find() ? StatementKind.WORK_AND_COMMIT : setting(sql);
            case "SHOW", "GET", "USE", "SAVEPOINT", "RELEASE" -> StatementKind.PASSIVE;
            case "COMMIT" -> StatementKind.COMMIT;
            case "START" -> TRANSACTION.matcher(sql).find() ? StatementKind.COMMIT : StatementKind.WORK_AND_COMMIT;
            case "BEGIN" -> ONLY_BEGIN.matcher(sql).matches() ? StatementKind.COMMIT : StatementKind.WORK_AND_COMMIT;
            // After XA END, the transaction accepts no claim.
            case "XA" -> END.matcher(sql).find() ? StatementKind.COMMIT : StatementKind.PASSIVE;
            case "ROLLBACK" -> rollback(sql);
            default -> sql.startsWith("(") ? StatementKind.WORK : StatementKind.WORK_AND_COMMIT;
        };
    }

    private static StatementKind setting(String sql) {
        return CHARACTERISTICS.matcher(sql).find() ? StatementKind.SETUP : StatementKind.PASSIVE;
    }

    private static StatementKind rollback(String sql) {
        return TO.matcher(sql).find() ? StatementKind.ROLLBACK_TO_SAVEPOINT : StatementKind.ROLLBACK;
    }

    private static String firstWord(String sql) {
        Matcher word = WORD.matcher(sql);
        return word.lookingAt() ? word.group().toUpperCase(Locale.ROOT) : "";
    }

    private static Pattern word(String alternatives) {
        return Pattern.compile("(?i)\\b(" + alternatives + ")\\b");
    }

    private static int nextSemicolon(String text, int from) {
        int semicolon = text.indexOf(';', from);
        return semicolon < 0 ? text.length() : semicolon;
    }

    /** Skips white space and comments, except the comments that MariaDB and MySQL execute. */
    private static int afterComments(String text, int from, boolean postgres) {
        int at = from;
        while (at < text.length()) {
            if (Character.isWhitespace(text.charAt(at))) {
                at++;
            } else if (text.startsWith("--", at) || (!postgres && text.charAt(at) == '#')) {
                while (at < text.length() && text.charAt(at) != '\n' && !(postgres && text.charAt(at) == '\r')) {
                    at++;
                }
            } else if (text.startsWith("/*", at)
                    && (postgres || !(text.startsWith("/*!", at) || text.startsWith("/*M!", at)))) {
                at = afterBlockComment(text, at, postgres);
            } else {
                break;
            }
        }
        return at;
    }

    private static int afterBlockComment(String text, int start, boolean nests) {
        int at = start + 2;
        for (int depth = 1; depth > 0 && at < text.length(); ) {
            if (text.startsWith("*/", at)) {
                depth--;
                at += 2;
            } else if (nests && text.startsWith("/*", at)) {
                depth++;
                at += 2;
            } else {
                at++;
            }
        }
        return at;
    }
}

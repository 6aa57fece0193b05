package io.claviger.postgresql;

import io.claviger.client.Connector.Ending;
import io.claviger.internal.ConnectFailure;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Describes in one line why a call of the database failed, and how to fix it. Decides by the SQLSTATE. */
final class Failures {
    static final String STANDBY =
            "the server is a standby or read-only. Connect to the primary, or list all hosts in the URL";

    private static final String PASS_PASSWORD =
            "pass the password with password-file=FILE in the URL, PGPASSWORD or ~/.pgpass";

    /** The classes of errors that the same command would cause again: invalid data, a limit, an exception of a function. */
    private static final Set<String> REPEATING_CLASSES = Set.of("22", "23", "54", "P0");

    /** A pool or a driver may quote its URL. */
    private static final Pattern URL = Pattern.compile("(jdbc:|postgres(ql)?://).*");

    private Failures() {}

    /** A failure that the client has found itself. */
    static final class Known extends SQLException {
        private static final long serialVersionUID = 1L;
        private final ConnectFailure reason;

        Known(ConnectFailure reason, String message) {
            super(message);
            this.reason = reason;
        }
    }

    /** Returns whether a warning may say that the wait for the synchronous standby was cancelled. That has no state of its own. */
    static boolean isUnconfirmedCommit(SQLWarning warning) {
        return "01000".equals(warning.getSQLState()) || "57P01".equals(warning.getSQLState());
    }

    /** Returns whether a new connection would not help the call that has failed. */
    static boolean repeats(Throwable failed) {
        String state = state(failed);
        return state.length() > 2 && REPEATING_CLASSES.contains(state.substring(0, 2));
    }

    static Ending describe(Throwable failed, Database.Settings settings) {
        Ending ending = classify(failed, settings);
        return new Ending(
                ending.refused(), settings.source() + ": " + ending.message(), ending.reason(), ending.full());
    }

    private static Ending classify(Throwable failed, Database.Settings settings) {
        if (failed instanceof Known known) {
            boolean passes = known.reason == ConnectFailure.STANDBY || known.reason == ConnectFailure.PAUSED;
            return new Ending(!passes, line(known), known.reason);
        }
        String schema = PostgresSchema.identifier(settings.schema());
        String option = settings.schema().equals(PostgresSchema.DEFAULT_NAME) ? "" : " --schema " + schema;
        return switch (state(failed)) {
            case "28P01" ->
                new Ending(true, line(failed) + ". Check the user, and " + PASS_PASSWORD, ConnectFailure.PASSWORD);
            // The driver has one state for a missing password and for a server without TLS.
            case "08004" ->
                new Ending(true, line(failed) + ". Check sslmode, and " + PASS_PASSWORD, ConnectFailure.PASSWORD);
            // PgBouncer has one state for all its errors.
            case "08P01" ->
                new Ending(
                        false,
                        line(failed) + ". Check that PostgreSQL runs at this host and port. Behind a pooler, also check"
                                + " the user, the password and the database");
            case "28000" ->
                new Ending(
                        true, line(failed) + ". Check the user, and the server's pg_hba.conf", ConnectFailure.RIGHTS);
            case "3D000" ->
                new Ending(
                        true,
                        line(failed) + ". Name an existing database behind the host: postgresql://USER@HOST/DATABASE",
                        ConnectFailure.UNKNOWN_DATABASE);
            case "3F000", "42883", "42P01" ->
                new Ending(
                        true,
                        "Claviger's schema " + schema
                                + " is not installed in this database. Install it with: claviger schema" + option
                                + " | psql -1 DATABASE",
                        ConnectFailure.SCHEMA_MISSING);
            case "42501" ->
                new Ending(
                        true,
                        line(failed)
                                + (isOfLogin(failed)
                                        ? ". As the owner of the database, GRANT CONNECT on it to this role"
                                        : ". As the owner of the schema, run this with the name of the role: GRANT USAGE"
                                                + " ON SCHEMA " + schema + " TO ROLE; GRANT EXECUTE ON ALL FUNCTIONS IN"
                                                + " SCHEMA " + schema + " TO ROLE. Or use: claviger schema" + option
                                                + " --grant ROLE"),
                        ConnectFailure.RIGHTS);
            case "25006" -> new Ending(false, STANDBY, ConnectFailure.STANDBY);
            case "53300" ->
                new Ending(
                        false, line(failed) + ". Close connections, or raise their limit", ConnectFailure.OTHER, true);
            case "53100", "53200" -> new Ending(false, line(failed), ConnectFailure.OTHER, true);
            default -> ofConnection(failed);
        };
    }

    private static boolean isOfLogin(Throwable failed) {
        ServerErrorMessage details = failed instanceof PSQLException refusal ? refusal.getServerErrorMessage() : null;
        return details != null && "CheckMyDatabase".equals(details.getRoutine());
    }

    private static Ending ofConnection(Throwable failed) {
        for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
            if (cause instanceof UnknownHostException) {
                return new Ending(false, "unknown host", ConnectFailure.UNKNOWN_HOST);
            } else if (cause instanceof ConnectException) {
                return new Ending(
                        false,
                        "connection refused. Check the host and the port, and that PostgreSQL is running",
                        ConnectFailure.CONNECTION_REFUSED);
            } else if (cause instanceof CertificateException) {
                return new Ending(
                        true,
                        "the server's certificate is not trusted. Pass its CA with sslrootcert=FILE",
                        ConnectFailure.UNTRUSTED_CERTIFICATE);
            }
        }
        String advice = state(failed).startsWith("08")
                ? ". Check that PostgreSQL runs at this host and port, and that sslmode and sslrootcert fit it"
                : "";
        return new Ending(repeats(failed), line(failed) + advice);
    }

    /** Returns the first SQLSTATE of a failure or its causes; empty if there is none. */
    static String state(Throwable failed) {
        for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLException sql && sql.getSQLState() != null) {
                return sql.getSQLState();
            }
        }
        return "";
    }

    private static String line(Throwable failed) {
        String message = Objects.requireNonNullElse(
                failed.getMessage(), failed.getClass().getSimpleName());
        String line = URL.matcher(message.lines().findFirst().orElse("")).replaceFirst("URL");
        return line.replaceFirst("^(ERROR|FATAL): ", "").replaceFirst("[. ]+$", "");
    }
}

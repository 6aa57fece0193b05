package io.claviger.postgresql;

import io.claviger.client.Connector.Ending;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.internal.failure.RequiredModule;
import io.claviger.tls.BadSecurityFileException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/** Describes in one line why a call of the database failed, and how to fix it. Decides by the SQLSTATE. */
final class PostgresErrorClassifier {
    static final String STANDBY =
            "the server is a standby or read-only. Connect to the primary, or list all hosts in the URL";

    private static final String PASSWORD_ADVICE =
            "pass the password with password-file=FILE in the URL, PGPASSWORD or ~/.pgpass";

    static final String READ_ONLY = "the database is read-only for this role. Connect to the primary, or turn"
            + " default_transaction_read_only off for the role and the database";

    /**
     * The classes of errors that come from the state of the server, and not from the request: connections, transactions, rollbacks, locks and
     * interventions of an operator.
     */
    private static final Set<String> SERVER_CLASSES = Set.of("08", "25", "40", "55", "57");

    /** A pool or a driver may quote its URL. */
    private static final Pattern URL = Pattern.compile("(jdbc:|postgres(ql)?://).*");

    private PostgresErrorClassifier() {}

    /** A failure that the client has found itself. */
    static final class ClassifiedSqlException extends SQLException {
        private static final long serialVersionUID = 1L;
        private final ConnectFailure reason;

        ClassifiedSqlException(ConnectFailure reason, String message) {
            super(message);
            this.reason = reason;
        }
    }

    /** The failures of all hosts of a URL, or of all addresses of a host. */
    static final class AllHostsFailedException extends SQLException {
        private static final long serialVersionUID = 1L;
        private final Map<String, SQLException> byHost;

        AllHostsFailedException(Map<String, SQLException> byHost) {
            this.byHost = byHost;
        }
    }

    /**
     * Returns whether a warning indicates that the wait for the synchronous standby was cancelled. It shares its state
     * with other warnings, and its text is translated, so its source decides.
     */
    static boolean isUnconfirmedCommit(SQLWarning warning) {
        String file = warning instanceof PSQLWarning detailed
                ? detailed.getServerErrorMessage().getFile()
                : null;
        return "57P01".equals(warning.getSQLState())
                || ("01000".equals(warning.getSQLState()) && (file == null || file.endsWith("syncrep.c")));
    }

    /** Returns whether the database has responded with an error, and has not ended the connection. */
    static boolean isStatementError(Throwable failed) {
        return failed instanceof PSQLException error
                && error.getServerErrorMessage() != null
                && !state(failed).startsWith("08")
                && !state(failed).startsWith("57P");
    }

    /** Returns whether the request itself may be the cause of an error. */
    static boolean mayBeCausedByRequest(Throwable failed) {
        return isStatementError(failed) && SERVER_CLASSES.stream().noneMatch(state(failed)::startsWith);
    }

    static Ending describe(Throwable failed, DatabaseConnection.Settings settings) {
        Ending ending = classify(failed, settings);
        return ending.named(settings.source() + ": " + ending.message());
    }

    private static Ending classify(Throwable failed, DatabaseConnection.Settings settings) {
        if (failed instanceof ClassifiedSqlException known) {
            boolean isTransient = known.reason == ConnectFailure.STANDBY || known.reason == ConnectFailure.PAUSED;
            Ending ending = new Ending(!isTransient, line(known), known.reason, isTransient);
            return known.reason == ConnectFailure.PAUSED ? ending.with(new ConnectDetails(false, line(known))) : ending;
        }
        Optional<String> missingModule =
                RequiredModule.explain("the JDBC driver", PostgresErrorClassifier.class, failed);
        if (missingModule.isPresent()) {
            return new Ending(true, missingModule.get());
        }
        if (failed instanceof AllHostsFailedException several) {
            return ofSeveral(several, settings);
        }
        String schema = PostgresSchema.identifier(settings.schema());
        String option = settings.schema().equals(PostgresSchema.DEFAULT_NAME) ? "" : " --schema " + schema;
        return switch (state(failed)) {
            case "28P01" ->
                new Ending(true, line(failed) + ". Check the user, and " + PASSWORD_ADVICE, ConnectFailure.PASSWORD)
                        .with(ConnectDetails.WRONG_PASSWORD);
            // The driver has one state for a missing password and for a server without TLS.
            case "08004" ->
                new Ending(true, line(failed) + ". Check sslmode, and " + PASSWORD_ADVICE, ConnectFailure.PASSWORD);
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
                                + " | psql -1 -v ON_ERROR_STOP=1 DATABASE",
                        ConnectFailure.SCHEMA_MISSING);
            case "42501" ->
                new Ending(
                        true,
                        line(failed)
                                + (isLoginError(failed)
                                        ? ". As the owner of the database, GRANT CONNECT on it to this role"
                                        : ". As the owner of the schema, run this with the name of the role: GRANT USAGE"
                                                + " ON SCHEMA " + schema + " TO ROLE; GRANT EXECUTE ON ALL FUNCTIONS IN"
                                                + " SCHEMA " + schema + " TO ROLE. Or use: claviger schema" + option
                                                + " --grant ROLE"),
                        ConnectFailure.RIGHTS);
            case "25006" -> new Ending(false, READ_ONLY, ConnectFailure.STANDBY, true);
            case "53300" ->
                new Ending(
                        false, line(failed) + ". Close connections, or raise their limit", ConnectFailure.OTHER, true);
            case "55P03" ->
                new Ending(
                        false,
                        line(failed)
                                + ". Look for a restore, an open transaction, or a synchronous standby that is away",
                        ConnectFailure.OTHER,
                        true);
            default ->
                isStatementError(failed)
                        ? new Ending(false, line(failed), ConnectFailure.OTHER, true)
                        : ofConnection(failed);
        };
    }

    /**
     * Names each failure. A refusal, such as that of a password, is more informative than a host that is down, and so
     * comes first.
     */
    private static Ending ofSeveral(AllHostsFailedException several, DatabaseConnection.Settings settings) {
        List<Map.Entry<String, Ending>> all = several.byHost.entrySet().stream()
                .map(each -> Map.entry(each.getKey(), classify(each.getValue(), settings)))
                .sorted(Map.Entry.comparingByValue(Comparator.comparing(Ending::refused)
                        .thenComparing(Ending::full)
                        .reversed()))
                .toList();
        Ending first = all.get(0).getValue();
        if (all.stream().allMatch(each -> each.getValue().equals(first))) {
            return first;
        }
        String message = all.stream()
                .map(each -> each.getKey() + ": " + each.getValue().message())
                .collect(Collectors.joining("; "));
        return new Ending(first.refused(), message, first.reason(), first.full())
                .with(all.stream()
                        .map(each -> each.getValue().details())
                        .reduce(ConnectDetails.NONE, ConnectDetails::and));
    }

    private static boolean isLoginError(Throwable failed) {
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
            } else if (cause instanceof BadSecurityFileException) {
                return new Ending(true, line(cause));
            } else if (cause instanceof CertificateException
                    && cause.getCause() instanceof CertPathValidatorException invalid
                    && (invalid.getReason() == BasicReason.REVOKED
                            || invalid.getReason() == BasicReason.UNDETERMINED_REVOCATION_STATUS)) {
                return new Ending(
                        true,
                        "the server's certificate is revoked, or sslcrl has no current list of its CA",
                        ConnectFailure.UNTRUSTED_CERTIFICATE);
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
        return new Ending(false, line(failed) + advice);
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

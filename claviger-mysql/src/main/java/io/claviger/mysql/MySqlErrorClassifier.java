package io.claviger.mysql;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.internal.failure.RequiredModule;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Describes in one line why a statement or a login failed, and how to fix it. Decides by the server's error code. */
final class MySqlErrorClassifier {
    static final String READ_ONLY = "the server is a replica or read-only. Connect to the primary";

    static final String INSTALL_ADVICE = "Create them with: claviger schema --mysql | mysql DATABASE";

    /** A duplicate key; a deadlock or a refusal by Galera; a changed row; a refusal by Group Replication. */
    private static final Set<Integer> CONFLICTS = Set.of(1062, 1213, 1020, 3101);

    /** The failures that last until somebody changes a setting. */
    private static final Set<ConnectFailure> REFUSALS = EnumSet.of(
            ConnectFailure.PASSWORD,
            ConnectFailure.RIGHTS,
            ConnectFailure.UNTRUSTED_CERTIFICATE,
            ConnectFailure.UNKNOWN_DATABASE,
            ConnectFailure.NOT_MYSQL,
            ConnectFailure.UNSUPPORTED_OPTION,
            ConnectFailure.SCHEMA_MISSING,
            ConnectFailure.SCHEMA_TOO_NEW);

    /** The refusals that a migration or an upgrade ends. Until then, each connection of the pool would get them. */
    private static final Set<ConnectFailure> SET_UP_FAULTS = EnumSet.of(
            ConnectFailure.UNKNOWN_DATABASE,
            ConnectFailure.NOT_MYSQL,
            ConnectFailure.UNSUPPORTED_OPTION,
            ConnectFailure.SCHEMA_MISSING,
            ConnectFailure.SCHEMA_TOO_NEW);

    /** A statement has waited too long for a row or a table. */
    private static final Set<Integer> LOCK_TIMEOUTS = Set.of(1205, 1969, 3024);

    private MySqlErrorClassifier() {}

    /** A failure with its reason and its remedy. */
    static final class ClassifiedSqlException extends SQLException {
        private static final long serialVersionUID = 1L;
        private final ConnectFailure reason;

        ClassifiedSqlException(ConnectFailure reason, String message) {
            super(message);
            this.reason = reason;
        }
    }

    /** Another client has changed a row since it was read. Nothing was written. */
    static final class ConflictException extends SQLException {
        private static final long serialVersionUID = 1L;
    }

    /** Returns whether a statement has certainly had no effect, and may succeed after another read. */
    static boolean isConflict(SQLException failed) {
        return failed instanceof ConflictException || CONFLICTS.contains(failed.getErrorCode());
    }

    static boolean isReadOnly(Throwable failed) {
        return classify(failed).reason == ConnectFailure.STANDBY;
    }

    static boolean isRefusal(Throwable failed) {
        return REFUSALS.contains(classify(failed).reason);
    }

    /**
     * Returns whether another connection may succeed where one has failed, because it leads to another server or account.
     *
     * @param isLasting whether statements have failed for a while. One error is no reason, since a busy pool may have no other connection
     */
    static boolean needsNewConnection(SQLException failed, boolean isLasting) {
        return !SET_UP_FAULTS.contains(classify(failed).reason)
                && !LOCK_TIMEOUTS.contains(failed.getErrorCode())
                && (isLasting || isReadOnly(failed) || isRefusal(failed));
    }

    static boolean isServerWithoutTls(Throwable failed) {
        return says(failed, "ssl not enabled in the server");
    }

    /** MariaDB's driver has no codes for the failures of TLS. */
    private static boolean says(Throwable failed, String text) {
        return causes(failed)
                .anyMatch(cause -> String.valueOf(cause.getMessage()).contains(text));
    }

    /** Returns the exception for a client that cannot open. */
    static ClavigerException ofOpening(ConnectionSource source, Throwable failed) {
        return toException(source, failed, isRefusal(failed));
    }

    /**
     * Returns the exception for a call of a client that has opened. A missing table or right counts as an outage there,
     * because a restore removes both for a while.
     */
    static ClavigerException ofCall(ConnectionSource source, Throwable failed) {
        return toException(source, failed, classify(failed).reason == ConnectFailure.SCHEMA_TOO_NEW);
    }

    /** Returns the failure of a connection that runs other statements, but not a shared one. */
    static SQLException ofSharing(SQLException failed) {
        if (LOCK_TIMEOUTS.contains(failed.getErrorCode())) {
            return failed;
        }
        String why = isReadOnly(failed)
                ? "its statements reach a replica. Remove the option, or let the proxy send all that end in FOR UPDATE to the primary"
                : line(failed)
                        + ". Remove the option, or change the setting or the SQL firewall that refuses its statements";
        return new ClassifiedSqlException(
                ConnectFailure.UNSUPPORTED_OPTION, "share-statements=true does not work here: " + why);
    }

    private static ClavigerException toException(ConnectionSource source, Throwable failed, boolean isFinal) {
        ClassifiedSqlException known = classify(failed);
        String message = source + ": " + known.getMessage();
        if (source instanceof UrlConnectionSource direct
                && direct.lacksUser()
                && (known.reason == ConnectFailure.PASSWORD || known.reason == ConnectFailure.RIGHTS)) {
            message += ". The URL names no user: add the option user=NAME";
        }
        if (source.toString().startsWith("jdbc:")) {
            message = message.replace("ssl-mode=", "sslMode=");
        }
        boolean isWrongPassword = known.reason == ConnectFailure.PASSWORD && !says(failed, "using password: NO");
        return known.reason.attachTo(
                isFinal ? new RejectedException(message) : new UnavailableException(message),
                isWrongPassword ? ConnectDetails.WRONG_PASSWORD : ConnectDetails.NONE);
    }

    private static ClassifiedSqlException classify(Throwable failed) {
        if (failed instanceof ClassifiedSqlException known) {
            return known;
        }
        // A pool wraps the error of the server.
        return causes(failed)
                .filter(cause -> cause instanceof SQLException sql && sql.getErrorCode() > 0)
                .reduce((outer, inner) -> inner)
                .map(error -> ofServer((SQLException) error))
                .orElseGet(() -> ofConnection(failed));
    }

    private static ClassifiedSqlException ofServer(SQLException error) {
        if (LOCK_TIMEOUTS.contains(error.getErrorCode())) {
            return of(
                    ConnectFailure.OTHER, error, "Look for a dump or an open transaction that locks Claviger's tables");
        }
        return switch (error.getErrorCode()) {
            case 1045, 1698 ->
                of(
                        ConnectFailure.PASSWORD,
                        error,
                        "Check the user and the password. A URL can name a file with it: password-file=FILE");
            case 1044, 1142, 1143 ->
                of(
                        ConnectFailure.RIGHTS,
                        error,
                        "Check the name of the database, and create the tables and the rights with: claviger schema --mysql"
                                + " --grant USER | mysql DATABASE");
            case 1130, 3118, 4151 -> of(ConnectFailure.RIGHTS, error, "Allow this user to log in from this host");
            case 3159 -> of(ConnectFailure.RIGHTS, error, "Connect with TLS");
            case 1046, 1049 ->
                of(
                        ConnectFailure.UNKNOWN_DATABASE,
                        error,
                        "Name an existing database behind the host: mysql://USER@HOST/DATABASE");
            case 1146 ->
                new ClassifiedSqlException(
                        ConnectFailure.SCHEMA_MISSING,
                        "Claviger's tables are not installed in this database. " + INSTALL_ADVICE);
            case 1054 ->
                of(
                        ConnectFailure.SCHEMA_MISSING,
                        error,
                        "A table named claviger or claviger_control has other columns than Claviger's. Use another database");
            case 1015, 1036, 1290, 1792, 1836 -> new ClassifiedSqlException(ConnectFailure.STANDBY, READ_ONLY);
            case 1047 -> of(ConnectFailure.STANDBY, error, "Connect to a node of the cluster that has a quorum");
            case 1040, 1203, 1226 -> of(ConnectFailure.OTHER, error, "Close connections, or raise their limit");

            default -> new ClassifiedSqlException(ConnectFailure.OTHER, line(error));
        };
    }

    private static ClassifiedSqlException ofConnection(Throwable failed) {
        Optional<String> missingModule = RequiredModule.explain("the JDBC driver", MySqlErrorClassifier.class, failed);
        if (missingModule.isPresent()) {
            return new ClassifiedSqlException(ConnectFailure.OTHER, missingModule.get());
        } else if (causes(failed).anyMatch(UnknownHostException.class::isInstance)) {
            return new ClassifiedSqlException(ConnectFailure.UNKNOWN_HOST, "unknown host");
        } else if (causes(failed).anyMatch(ConnectException.class::isInstance)) {
            return new ClassifiedSqlException(
                    ConnectFailure.CONNECTION_REFUSED,
                    "connection refused. Check the host and the port, and that the database is running");
        } else if (says(failed, "hostname verification failed")) {
            return new ClassifiedSqlException(
                    ConnectFailure.UNTRUSTED_CERTIFICATE,
                    "the server's certificate is for another host. Use the name in the certificate, or ssl-mode=VERIFY_CA");
        } else if (says(failed, "Self signed certificates")
                || causes(failed)
                        .anyMatch(cause ->
                                cause instanceof CertificateException || cause instanceof CertPathValidatorException)) {
            return new ClassifiedSqlException(
                    ConnectFailure.UNTRUSTED_CERTIFICATE,
                    "the server's certificate is not trusted. Pass its CA, in a mysql:// URL with ssl-ca=FILE");
        } else if (isServerWithoutTls(failed)) {
            return new ClassifiedSqlException(
                    ConnectFailure.UNTRUSTED_CERTIFICATE,
                    "the server does not speak TLS. Give it a certificate, or replace the TLS options with ssl-mode=DISABLED");
        }
        return new ClassifiedSqlException(ConnectFailure.OTHER, line(failed));
    }

    private static ClassifiedSqlException of(ConnectFailure reason, SQLException error, String advice) {
        return new ClassifiedSqlException(reason, line(error) + ". " + advice);
    }

    private static Stream<Throwable> causes(Throwable failed) {
        return Stream.iterate(failed, Objects::nonNull, Throwable::getCause);
    }

    /** A pool or a driver may quote its URL, which may have a password. */
    private static String line(Throwable failed) {
        return Objects.requireNonNullElse(failed.getMessage(), failed.getClass().getSimpleName())
                .lines()
                .findFirst()
                .orElse("")
                .replaceFirst("jdbc:.*", "URL")
                .replaceFirst("^\\(conn=-?\\d+\\) ", "")
                .replaceFirst("[. ]+$", "");
    }
}

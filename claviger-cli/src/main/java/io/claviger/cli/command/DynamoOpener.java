package io.claviger.cli.command;

import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.cli.options.BadOptionException;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.internal.Durations;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Opens clients of DynamoDB tables. This class is separate so that commands for servers do not load the AWS libraries.
 */
final class DynamoOpener {
    static final String SCHEME = "dynamodb:";

    /**
     * The shortest default lease of a command's locks. With the default grace, a command survives a table that does not
     * answer for 10 s.
     */
    private static final Duration LEASE = Duration.ofSeconds(30);

    /**
     * The default lease is this many times the grace. Then two renewals can fail before a command must be told to end.
     */
    private static final int GRACES_PER_LEASE = 3;

    private static final String FOR_SERVERS = "is only for a server, not for a DynamoDB table";

    private DynamoOpener() {}

    /**
     * Opens a client. <b>Blocks</b> until the client has checked the table.
     *
     * @throws BadOptionException if an option is wrong, or is valid for servers only
     * @throws io.claviger.ClavigerException if the table cannot be reached or used
     */
    static LockClient open(Connection connection) {
        refuseOptionsOfServers(connection);
        DynamoConfig config;
        try {
            config = DynamoConfig.parse(connection.url());
        } catch (IllegalArgumentException e) {
            throw ClientOpener.badUrl(connection, "is not a valid URL: " + e.getMessage());
        }
        DynamoConfig.Builder builder = config.toBuilder().program(connection.program());
        connection.options().label.ifPresent(builder::label);
        try {
            connection.options().connectTimeout.ifPresent(builder::connectTimeout);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--connect-timeout", "is invalid: " + e.getMessage());
        }
        return builder.lease(lease(connection, config)).build().connect();
    }

    private static void refuseOptionsOfServers(Connection connection) {
        ConnectionOptions options = connection.options();
        refuse("--tls", options.tls.isPresent());
        refuse("--tls-ca", options.tlsCa.isPresent());
        refuse("--tls-cert", options.tlsCert.isPresent());
        refuse("--password", options.password.isPresent());
        refuse("--password-file", options.passwordFile.isPresent());
        if (connection.sessionTtl().isPresent()) {
            throw new BadOptionException("--session-ttl", FOR_SERVERS + ". Use --lease");
        }
    }

    private static void refuse(String option, boolean given) {
        if (given) {
            throw new BadOptionException(option, FOR_SERVERS);
        }
    }

    /**
     * Returns the lease of the locks. It must be longer than the grace, so that a command can end while the lock is
     * held. If neither an option nor the URL sets the lease, the default depends on the grace.
     */
    private static Duration lease(Connection connection, DynamoConfig config) {
        Duration lease = config.lease();
        if (connection.lease().isPresent()) {
            return lease;
        }
        Duration grace = connection.grace().orElse(Duration.ZERO);
        if (lease.equals(DynamoConfig.DEFAULT_LEASE)) {
            Duration wished = grace.multipliedBy(GRACES_PER_LEASE);
            lease = Collections.max(List.of(LEASE, Collections.min(List.of(wished, LockOptions.MAX_LEASE))));
        }
        if (!Connection.isEnoughLease(lease, grace)) {
            throw new BadOptionException(
                    "--grace",
                    Durations.format(grace) + " is too long for the lease of " + Durations.format(lease)
                            + GraceRules.LEASE);
        }
        return lease;
    }
}

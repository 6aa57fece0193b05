package io.claviger.spring;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.internal.ConnectFailure;
import io.claviger.internal.PasswordParser;
import io.claviger.internal.UrlOptions;
import io.claviger.postgresql.PostgresConfig;
import io.claviger.spring.internal.method.InvalidSettingException;
import java.util.List;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Opens a client whose locks are in PostgreSQL. Used only if claviger-postgresql is on the class path. */
final class PostgresClientFactory {
    private static final Log LOG = LogFactory.getLog(PostgresClientFactory.class);
    private static final List<String> OPTIONS =
            List.of("session-ttl", "connect-timeout", "label", "lazy", "schema", "listen");

    private PostgresClientFactory() {}

    /**
     * Connects to the database of a URL, or to that of a data source. No message quotes the URL, which may have a
     * password.
     *
     * @throws InvalidSettingException if a setting is not allowed, or if the database refuses the client
     */
    static LockClient open(
            String url, ClavigerProperties settings, String program, ConfigurableListableBeanFactory beans) {
        String username = settings.username();
        String password = settings.password();
        try {
            PostgresConfig.Builder config = url.startsWith(DatabaseBackendDetector.DATA_SOURCE)
                    ? ofDataSource(url.substring(DatabaseBackendDetector.DATA_SOURCE.length()), beans)
                    : PostgresConfig.of(url).toBuilder();
            if (username != null) {
                config.user(username);
            }
            if (password != null) {
                config.password(PasswordParser.parse(password));
            }
            PostgresConfig built = config.build();
            BackendAnnouncer.ofPostgres(database(url, built), built.schema());
            return connect(config.program(program).failFast(settings.failFast()));
        } catch (IllegalArgumentException invalid) {
            throw new InvalidSettingException(
                    "The settings of the locks cannot be used: " + invalid.getMessage(),
                    "Correct 'claviger.url', 'claviger.username' or 'claviger.password'.");
        } catch (RejectedException refused) {
            throw toSettingException(refused, url);
        }
    }

    private static String database(String url, PostgresConfig config) {
        if (!url.startsWith(DatabaseBackendDetector.DATA_SOURCE)) {
            return config.toString();
        }
        String bean =
                url.substring(DatabaseBackendDetector.DATA_SOURCE.length()).split("\\?", 2)[0];
        return bean.isEmpty() ? "the primary DataSource" : "the DataSource '" + bean + "'";
    }

    /** The advice for common mistakes is a part of the exception's message, because a failed test shows only that. */
    private static InvalidSettingException toSettingException(RejectedException refused, String url) {
        String remedy = switch (ConnectFailure.of(refused)) {
            case NOT_POSTGRESQL ->
                ". In tests, set claviger.url=local: and keep Claviger's migration for PostgreSQL only, as with"
                        + " spring.flyway.locations=classpath:db/migration,classpath:db/{vendor}";
            case PASSWORD, RIGHTS ->
                url.startsWith(DatabaseBackendDetector.DATA_SOURCE)
                        ? ""
                        : ". The login comes from the URL, or from 'claviger.username' and 'claviger.password'";
            default -> "";
        };
        return new InvalidSettingException(
                "The locks cannot be kept in the database: " + refused.getMessage() + remedy,
                "Prepare the database, for example with a migration, or set 'claviger.url' to another address.");
    }

    /** Reads {@code BEAN?OPTION=VALUE}, in which both parts are optional. */
    private static PostgresConfig.Builder ofDataSource(String address, ConfigurableListableBeanFactory beans) {
        String[] beanAndQuery = address.split("\\?", 2);
        UrlOptions options = beanAndQuery.length == 1
                ? UrlOptions.none()
                : UrlOptions.parse(beanAndQuery[1], "a data source", OPTIONS);
        int connections = options.flag("listen").orElse(true) ? 2 : 1;
        DataSource pool = DataSourceResolver.find(beanAndQuery[0], connections, beans);
        PostgresConfig.Builder config = PostgresConfig.of(pool).toBuilder();
        options.duration("session-ttl").ifPresent(config::sessionTtl);
        options.duration("connect-timeout").ifPresent(config::connectTimeout);
        options.text("label").ifPresent(config::label);
        options.flag("lazy").ifPresent(config::lazy);
        options.exactText("schema").ifPresent(config::schema);
        options.flag("listen").ifPresent(config::listen);
        return config;
    }

    /** Connects now, so that a refusal stops the start. An outage or the pause after a failover does not stop it. */
    private static LockClient connect(PostgresConfig.Builder config) {
        try {
            return config.build().connect();
        } catch (UnavailableException outage) {
            LOG.warn("Calls that need a lock wait or fail until the database is available: " + outage.getMessage());
            return config.lazy(true).build().connect();
        }
    }
}

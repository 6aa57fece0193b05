package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import io.claviger.internal.text.PasswordParser;
import io.claviger.internal.text.UrlOptions;
import io.claviger.postgresql.PostgresConfig;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Opens a client whose locks are in PostgreSQL. Used only if claviger-postgresql is on the class path. */
final class PostgresClientFactory {
    private static final Log LOG = LogFactory.getLog("io.claviger.spring.PostgresClientFactory");
    private static final List<String> OPTIONS =
            List.of("session-ttl", "connect-timeout", "label", "lazy", "schema", "listen");

    private PostgresClientFactory() {}

    static LockClient open(
            DatabaseAddress database,
            ClavigerProperties settings,
            String program,
            ConfigurableListableBeanFactory beans) {
        PostgresConfig.Builder config =
                database.isDataSource() ? ofDataSource(database, beans) : PostgresConfig.of(database.url()).toBuilder();
        Optional.ofNullable(settings.username()).ifPresent(config::user);
        Optional.ofNullable(settings.password()).map(PasswordParser::parse).ifPresent(config::password);
        PostgresConfig built =
                config.program(program).failFast(settings.failFast()).build();
        BackendAnnouncer.ofPostgres(database.describe(built), built.schema());
        return DatabaseClientFactory.connect(
                built::connect, () -> config.lazy(true).build().connect(), LOG);
    }

    private static PostgresConfig.Builder ofDataSource(
            DatabaseAddress database, ConfigurableListableBeanFactory beans) {
        UrlOptions options = database.options(OPTIONS);
        int connections = options.flag("listen").orElse(true) ? 2 : 1;
        DataSource pool = DataSourceResolver.find(database.bean(), connections, beans);
        PostgresConfig.Builder config = PostgresConfig.of(pool).toBuilder();
        options.duration("session-ttl").ifPresent(config::sessionTtl);
        options.duration("connect-timeout").ifPresent(config::connectTimeout);
        options.text("label").ifPresent(config::label);
        options.flag("lazy").ifPresent(config::lazy);
        options.exactText("schema").ifPresent(config::schema);
        options.flag("listen").ifPresent(config::listen);
        return config;
    }
}

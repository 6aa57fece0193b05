package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import io.claviger.internal.text.PasswordParser;
import io.claviger.internal.text.UrlOptions;
import io.claviger.mysql.MySqlConfig;
import io.claviger.mysql.internal.DatabaseLogLevel;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Opens a client whose locks are in MySQL or MariaDB. Used only if claviger-mysql is on the class path. */
final class MySqlClientFactory {
    private static final Log LOG = LogFactory.getLog("io.claviger.spring.MySqlClientFactory");
    private static final List<String> OPTIONS =
            List.of("session-ttl", "connect-timeout", "label", "lazy", "share-statements");

    private MySqlClientFactory() {}

    static LockClient open(
            DatabaseAddress database,
            ClavigerProperties settings,
            String program,
            ConfigurableListableBeanFactory beans) {
        MySqlConfig.Builder config =
                database.isDataSource() ? ofDataSource(database, beans) : MySqlConfig.of(database.url()).toBuilder();
        Optional.ofNullable(settings.username()).ifPresent(config::user);
        Optional.ofNullable(settings.password()).map(PasswordParser::parse).ifPresent(config::password);
        MySqlConfig built =
                config.program(program).failFast(settings.failFast()).build();
        BackendAnnouncer.ofMySql(database.describe(built));
        return DatabaseLogLevel.withInfo(() -> DatabaseClientFactory.connect(
                built::connect, () -> config.lazy(true).build().connect(), LOG));
    }

    private static MySqlConfig.Builder ofDataSource(DatabaseAddress database, ConfigurableListableBeanFactory beans) {
        UrlOptions options = database.options(OPTIONS);
        DataSource pool = DataSourceResolver.find(database.bean(), /* connections= */ 1, beans);
        MySqlConfig.Builder config = MySqlConfig.of(pool).toBuilder();
        options.duration("session-ttl").ifPresent(config::sessionTtl);
        options.duration("connect-timeout").ifPresent(config::connectTimeout);
        options.text("label").ifPresent(config::label);
        options.flag("lazy").ifPresent(config::lazy);
        options.flag("share-statements").ifPresent(config::shareStatements);
        return config;
    }
}

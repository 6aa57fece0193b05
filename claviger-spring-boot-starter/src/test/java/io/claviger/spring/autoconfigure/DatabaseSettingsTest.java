package io.claviger.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.testkit.internal.FreePorts;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;
import org.springframework.mock.env.MockEnvironment;

/** A database that cannot keep the locks stops the application. These cases need no database server. */
@Timeout(60)
public class DatabaseSettingsTest {
    private static final String H2 = "jdbc:h2:mem:";

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class));
    private final ApplicationContextRunner withPool =
            runner.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class));
    private final ApplicationContextRunner withTwo = runner.withBean(
                    "orders", DataSource.class, () -> new DriverManagerDataSource(H2))
            .withBean("reports", DataSource.class, () -> new DriverManagerDataSource(H2));

    /** Checks the message, and that no exception shows the password {@code s3cret}. */
    public static void assertRefused(ApplicationContextRunner application, String message) {
        application.run(context -> {
            assertThat(NestedExceptionUtils.getMostSpecificCause(Objects.requireNonNull(context.getStartupFailure())))
                    .isInstanceOf(InvalidSettingException.class)
                    .hasMessageContaining(message);
            for (Throwable each = context.getStartupFailure(); each != null; each = each.getCause()) {
                assertThat(each).hasMessageNotContaining("s3cret");
            }
        });
    }

    @Test
    void aMissingDataSourceIsNamed() {
        assertRefused(runner, "DataSource, but there is none");
        assertRefused(runner.withPropertyValues("claviger.url="), "DataSource, but there is none");
        assertRefused(withTwo.withPropertyValues("claviger.url=datasource:order"), "names the bean 'order'");
    }

    @Test
    void severalDataSourcesNeedAChoice() {
        assertRefused(withTwo, "is the primary one: [orders, reports]");
        assertRefused(withTwo.withPropertyValues("claviger.url=datasource:orders"), "the database is H2");
        assertRefused(
                withTwo.withBean(
                        "main", DataSource.class, () -> new DriverManagerDataSource(H2), bean -> bean.setPrimary(true)),
                "the database is H2");
    }

    @Test
    void aPoolNeedsAConnectionForTheApplication() {
        ApplicationContextRunner small = withPool.withPropertyValues("spring.datasource.hikari.maximum-pool-size=2");
        assertRefused(small, "has the size 2, and the locks keep 2");
        assertRefused(small.withPropertyValues("claviger.fence=true"), "has the size 2");
        assertRefused(small.withPropertyValues("claviger.url=datasource:?listen=off"), "the database is H2");
    }

    @Test
    void aSharedConnectionIsFoundBehindAllProxies() {
        assertRefused(
                runner.withPropertyValues("claviger.fence=true")
                        .withBean(
                                DataSource.class,
                                () -> new TransactionAwareDataSourceProxy(
                                        new LazyConnectionDataSourceProxy(new SingleConnectionDataSource(H2, true)))),
                "has one connection");
    }

    @Test
    void aRoutingDataSourceIsRefused() {
        IsolationLevelDataSourceRouter router = new IsolationLevelDataSourceRouter();
        router.setTargetDataSources(Map.of());
        assertRefused(runner.withBean(DataSource.class, () -> router), "routes to several databases");
        assertRefused(
                runner.withBean(
                        DataSource.class, () -> new DelegatingDataSource(new LazyConnectionDataSourceProxy(router))),
                "routes to several databases");
    }

    @Test
    void aTestOnH2IsToldTheRemedy() {
        assertRefused(withPool, "set claviger.url=local:");
        withPool.withPropertyValues("claviger.url=local:", "claviger.username=app", "claviger.password=s3cret")
                .run(context -> assertThat(context).hasSingleBean(LockClient.class));
    }

    @Test
    void aUsernameNeedsTheUrlOfADatabase() {
        assertRefused(withPool.withPropertyValues("claviger.username=app"), "has its own user");
        assertRefused(
                runner.withPropertyValues(
                        "claviger.url=claviger://127.0.0.1:" + FreePorts.next(), "claviger.username=app"),
                "only for the URL of a database");
    }

    @Test
    void aDataSourceTakesNeitherAPasswordNorUnknownOptions() {
        assertRefused(withPool.withPropertyValues("claviger.password=s3cret"), "has its own password");
        assertRefused(withPool.withPropertyValues("claviger.url=datasource:?shema=a"), "shema");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgresql://app:s3cret@127.0.0.1:port/shop",
                "postgress://app:s3cret@127.0.0.1/shop",
                "jdbc:sqlserver://127.0.0.1/shop?password=s3cret",
                "mysql://app:s3cret@127.0.0.1:port/shop",
                "JDBC:postgresql://127.0.0.1/shop?password=s3cret"
            })
    void aWrongUrlIsNotQuotedWithItsPassword(String url) {
        assertRefused(runner.withPropertyValues("claviger.url=" + url), "cannot be used");
    }

    @Test
    void aMissingArtifactIsNamed() {
        assertRefused(
                runner.withClassLoader(new FilteredClassLoader("io.claviger.postgresql"))
                        .withPropertyValues("claviger.url=postgresql://app:s3cret@127.0.0.1/shop"),
                "the artifact claviger-postgresql is missing");
        ApplicationContextRunner withoutMySql = runner.withClassLoader(new FilteredClassLoader("io.claviger.mysql"));
        for (String settings : List.of(
                "claviger.url=jdbc:mysql://127.0.0.1/shop?password=s3cret",
                "claviger.url=mariadb://127.0.0.1:port/shop claviger.username=app",
                "claviger.url=mysql://app:s3cret@127.0.0.1:port/shop",
                "claviger.database-type=mysql")) {
            assertRefused(
                    withoutMySql.withPropertyValues(settings.split(" ", -1)), "the artifact claviger-mysql is missing");
        }
    }

    @ParameterizedTest
    @CsvSource({
        // the missing artifacts, claviger.url, claviger.database-type, and the choice
        "none, '', '', POSTGRESQL",
        "none, datasource:orders, '', POSTGRESQL",
        "none, '', MySQL, MYSQL",
        "none, datasource:orders, mariadb, MYSQL",
        "none, '', postgresql, POSTGRESQL",
        "none, mysql://db/shop, '', MYSQL",
        "none, mariadb://db/shop, mysql, MYSQL",
        "none, jdbc:mysql://db/shop, '', MYSQL",
        "none, jdbc:mariadb://db/shop, '', MYSQL",
        "none, postgres://db/shop, '', POSTGRESQL",
        "none, claviger://lock1, '',",
        "none, local:, mysql,",
        "io.claviger.postgresql, '', '', MYSQL",
        "io.claviger.postgresql, datasource:, '', MYSQL",
        "io.claviger.mysql, '', '', POSTGRESQL",
        "io.claviger.mysql, mysql:of-another-backend, '',",
        "io.claviger, '', '',"
    })
    void theSettingsAndTheArtifactsChooseTheBackend(
            String missing, String url, String setting, @Nullable DatabaseType expected) {
        Environment environment =
                new MockEnvironment().withProperty("claviger.url", url).withProperty("claviger.database-type", setting);
        assertThat(DatabaseBackendDetector.find(environment, new FilteredClassLoader(missing))
                        .map(DatabaseAddress::type))
                .isEqualTo(Optional.ofNullable(expected));
    }

    @Test
    void aWrongDatabaseTypeIsRefused() {
        ApplicationContextRunner mysql = withPool.withPropertyValues("claviger.database-type=mysql");
        assertRefused(mysql, "set claviger.database-type=postgresql");
        assertRefused(
                mysql.withPropertyValues("claviger.url=postgresql://app:s3cret@127.0.0.1:port/shop"), "contradicts");
        assertRefused(mysql.withPropertyValues("claviger.url=claviger://"), "contradicts");
        assertRefused(runner.withPropertyValues("claviger.database-type=oracle"), "postgresql, mysql or mariadb");
    }

    @Test
    void mySqlKeepsOneConnection_andHasNoSchema() {
        ApplicationContextRunner mysql = withPool.withPropertyValues("claviger.database-type=mysql");
        assertRefused(
                mysql.withPropertyValues("spring.datasource.hikari.maximum-pool-size=1"),
                "has the size 1, and the locks keep 1");
        assertRefused(mysql.withPropertyValues("claviger.url=datasource:?schema=locks"), "'schema'");
    }

    @Test
    void anotherUrlLeavesTheDataSourceAlone() {
        withTwo.withPropertyValues("claviger.url=local:")
                .run(context -> assertThat(context).hasSingleBean(LockClient.class));
    }
}

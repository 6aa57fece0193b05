package io.claviger.spring.autoconfigure;

import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.OptionalLibraries;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Finds the data source of the application in which the locks are kept, and checks that it is suitable. */
final class DataSourceResolver {
    private static final boolean HAS_SPRING_JDBC =
            OptionalLibraries.isPresent("org.springframework.jdbc.datasource.DelegatingDataSource");
    private static final boolean HAS_POOL_METADATA =
            OptionalLibraries.isPresent("org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider");
    private static final String URL_ADVICE =
            "set 'claviger.url' to datasource:NAME for the bean NAME, or to the JDBC URL of the database.";

    private DataSourceResolver() {}

    /**
     * Returns a data source without the proxies that follow the application's transactions and locks. The client will be
     * closed before it.
     *
     * @param requested the name of the bean; empty for the primary one
     * @param connections the number of connections that the client keeps
     * @throws InvalidSettingException if there is no such bean, or if it is not suitable
     */
    static DataSource find(String requested, int connections, ConfigurableListableBeanFactory beans) {
        String name = requested.isEmpty() ? primary(beans) : requested;
        if (!beans.containsBean(name) || !(beans.getBean(name) instanceof DataSource bean)) {
            throw new InvalidSettingException(
                    "'claviger.url' names the bean '" + name + "', but there is no such DataSource.",
                    "Name one of: " + String.join(", ", beans.getBeanNamesForType(DataSource.class)) + ".");
        }
        beans.registerDependentBean(name, ClavigerAutoConfiguration.CLIENT);
        DataSource pool = unwrapped(bean);
        if (HAS_SPRING_JDBC) {
            SpringJdbcInspector.check(name, pool);
        }
        if (HAS_POOL_METADATA) {
            PoolSizeValidator.checkSize(name, pool, connections, beans);
        }
        return pool;
    }

    private static String primary(ConfigurableListableBeanFactory beans) {
        try {
            return beans.resolveNamedBean(DataSource.class).getBeanName();
        } catch (NoUniqueBeanDefinitionException several) {
            throw new InvalidSettingException(
                    "The locks need one database, but none of these data sources is the primary one: "
                            + several.getBeanNamesFound() + ".",
                    "Mark one with @Primary, or " + URL_ADVICE);
        } catch (NoSuchBeanDefinitionException none) {
            throw new InvalidSettingException(
                    "With claviger-postgresql or claviger-mysql, the locks are in the application's DataSource, but there is none.",
                    "Set 'spring.datasource.url', or set 'claviger.url' to the address of the locks.");
        }
    }

    private static DataSource unwrapped(DataSource source) {
        Optional<DataSource> target = HAS_SPRING_JDBC ? SpringJdbcInspector.target(source) : Optional.empty();
        DataSource inner = target.orElseGet(() -> behindFence(source));
        return inner.equals(source) ? source : unwrapped(inner);
    }

    /** A fence is a dynamic proxy, which forwards {@code unwrap}. */
    private static DataSource behindFence(DataSource source) {
        try {
            return Proxy.isProxyClass(source.getClass())
                    ? Objects.requireNonNullElse(source.unwrap(DataSource.class), source)
                    : source;
        } catch (SQLException noWrapper) {
            return source;
        }
    }

    /** Used only if spring-jdbc is on the class path. */
    private static final class SpringJdbcInspector {
        /** Other subclasses of the common superclass stay, because they may add credentials or settings. */
        static Optional<DataSource> target(DataSource source) {
            return source instanceof TransactionAwareDataSourceProxy || source instanceof LazyConnectionDataSourceProxy
                    ? Optional.ofNullable(((DelegatingDataSource) source).getTargetDataSource())
                    : Optional.empty();
        }

        static void check(String name, DataSource source) {
            if (source instanceof DelegatingDataSource wrapper && wrapper.getTargetDataSource() != null) {
                check(name, unwrapped(wrapper.getTargetDataSource()));
            }
            if (source instanceof AbstractRoutingDataSource) {
                throw new InvalidSettingException(
                        "The data source '" + name + "' routes to several databases, but all locks must be in one.",
                        "To choose one, " + URL_ADVICE);
            }
            if (source instanceof SingleConnectionDataSource) {
                throw new InvalidSettingException(
                        "The data source '" + name + "' has one connection, but the locks need their own.",
                        "Use a pool, or " + URL_ADVICE);
            }
        }
    }

    /** Used only if Spring Boot's support for pools is on the class path. */
    private static final class PoolSizeValidator {
        static void checkSize(String name, DataSource pool, int connections, ConfigurableListableBeanFactory beans) {
            Optional<Integer> tooSmall = beans.getBeanProvider(DataSourcePoolMetadataProvider.class).stream()
                    .map(provider -> provider.getDataSourcePoolMetadata(pool))
                    .filter(Objects::nonNull)
                    .map(DataSourcePoolMetadata::getMax)
                    .filter(size -> size != null && size > 0 && size <= connections)
                    .findFirst();
            if (tooSmall.isPresent()) {
                throw new InvalidSettingException(
                        "The pool '" + name + "' has the size " + tooSmall.get() + ", and the locks keep " + connections
                                + " of its connections. None would be left for the application.",
                        "Raise its size to at least " + (connections + 1)
                                + ", for example with 'spring.datasource.hikari.maximum-pool-size', or " + URL_ADVICE);
            }
        }
    }
}

package traffic;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.hibernate.engine.jdbc.connections.spi.ConnectionProvider;
import traffic.Stack.Word;

/** Translates a stack into Hibernate's settings, including its ways to reach a tenant. */
final class HibernateSettings {
    private HibernateSettings() {}

    static Map<String, Object> of(DataSources pools, DataSource primary) {
        Stack stack = pools.stack();
        Map<String, Object> settings = new HashMap<>();
        settings.put("hibernate.boot.allow_jdbc_metadata_access", "false");
        settings.put(
                "jakarta.persistence.database-product-name", pools.database().product());
        if (stack.has(Word.DELAYED)) {
            settings.put("hibernate.connection.provider_disables_autocommit", "true");
        }
        if (stack.has(Word.RELEASE)) {
            settings.put("hibernate.connection.handling_mode", "DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION");
        }
        if (stack.has(Word.STATISTICS)) {
            settings.put("hibernate.generate_statistics", "true");
        }
        if (stack.has(Word.BATCH)) {
            settings.put("hibernate.jdbc.batch_size", "25");
        }
        if (stack.has(Word.COLUMN, Word.SCHEMA, Word.MAPPER, Word.DATABASE)) {
            settings.put("hibernate.tenant_identifier_resolver", new Resolver(stack));
        }
        if (stack.has(Word.MAPPER)) {
            settings.put(
                    "hibernate.multi_tenant.schema_mapper",
                    Platform.schemaMapper(pools.database()).orElseThrow());
        }
        if (stack.has(Word.SCHEMA, Word.DATABASE)) {
            settings.put("hibernate.multi_tenant_connection_provider", new TenantConnections(pools, primary));
        }
        if (stack.has(Word.PROVIDER)) {
            settings.put("hibernate.connection.provider_class", new SchemaConnections(pools.database(), primary));
        }
        return settings;
    }

    private record Resolver(Stack stack) implements CurrentTenantIdentifierResolver<String> {
        @Override
        public String resolveCurrentTenantIdentifier() {
            return stack.has(Word.STRICT) ? Tenant.CURRENT.get() : Tenant.currentOrDefault();
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }

    private static final class TenantConnections
            extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String> {
        private final DataSources pools;
        private final DataSource primary;
        private final boolean setsSchema;

        TenantConnections(DataSources pools, DataSource primary) {
            this.pools = pools;
            this.primary = primary;
            this.setsSchema = pools.stack().has(Word.SCHEMA);
        }

        @Override
        protected DataSource selectAnyDataSource() {
            return primary;
        }

        @Override
        protected DataSource selectDataSource(String tenant) {
            return !setsSchema && tenant.equals(Tenant.NORTH) ? pools.north() : primary;
        }

        @Override
        public Connection getConnection(String tenant) throws SQLException {
            Connection connection = super.getConnection(tenant);
            return setsSchema ? pools.database().use(connection, tenant) : connection;
        }

        @Override
        public void releaseConnection(String tenant, Connection connection) throws SQLException {
            (setsSchema ? pools.reset(connection) : connection).close();
        }
    }

    private record SchemaConnections(Database database, DataSource source) implements ConnectionProvider {
        @Override
        public Connection getConnection() throws SQLException {
            return database.use(source.getConnection(), Tenant.currentOrDefault());
        }

        @Override
        public void closeConnection(Connection connection) throws SQLException {
            database.use(connection, Tenant.DEFAULT).close();
        }

        @Override
        public boolean supportsAggressiveRelease() {
            return false;
        }

        @Override
        public boolean isUnwrappableAs(Class<?> type) {
            return type.isInstance(this);
        }

        @Override
        public <T> T unwrap(Class<T> type) {
            return type.cast(this);
        }
    }
}

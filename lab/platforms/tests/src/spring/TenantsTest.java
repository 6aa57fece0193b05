package spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.spring.Idempotent;
import io.claviger.spring.Locked;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Receipts in Hibernate's schema for each tenant. The default schema has no tables, and the pool has one connection. */
@SpringBootTest(properties = {
    "claviger.url=local:tenants",
    "spring.data.jpa.repositories.enabled=false",
    "spring.jpa.hibernate.ddl-auto=none",
    "spring.jpa.properties.hibernate.tenant_identifier_resolver=spring.TenantsTest$CurrentTenant",
    "spring.jpa.properties.hibernate.multi_tenant_connection_provider=spring.TenantsTest$Schemas"
})
@Import(TenantsTest.Invoices.class)
class TenantsTest {
    private static final String URL = "jdbc:h2:mem:tenants;DB_CLOSE_DELAY=-1";
    private static final JdbcTemplate DATABASE = new JdbcTemplate(new DriverManagerDataSource(URL));
    private static final HikariDataSource POOL = new HikariDataSource();
    private static final AtomicBoolean LOSES_REPLY = new AtomicBoolean();
    private static final AtomicLong IDS = new AtomicLong();
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    enum Annotation {
        IDEMPOTENT,
        LOCKED
    }

    public static class CurrentTenant implements CurrentTenantIdentifierResolver<String> {
        @Override
        public String resolveCurrentTenantIdentifier() {
            return Objects.requireNonNull(TENANT.get(), "there is no tenant outside of a request");
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }

    public static class Schemas extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String> {
        @Override
        protected DataSource selectAnyDataSource() {
            return POOL;
        }

        @Override
        protected DataSource selectDataSource(String tenant) {
            return POOL;
        }

        @Override
        public Connection getConnection(String tenant) throws SQLException {
            Connection connection = POOL.getConnection();
            connection.setSchema(tenant);
            return connection;
        }
    }

    /** Lies below the pool, which discards the connection after a lost reply. */
    static class UnreliableDriver extends DriverManagerDataSource {
        UnreliableDriver() {
            super(URL);
        }

        @Override
        public Connection getConnection() throws SQLException {
            ProxyFactory proxy = new ProxyFactory(super.getConnection());
            proxy.addAdvice((MethodInterceptor) call -> {
                Object result = call.proceed();
                if (call.getMethod().getName().equals("commit") && LOSES_REPLY.getAndSet(false)) {
                    throw new SQLException("the reply was lost", "08006");
                }
                return result;
            });
            return (Connection) proxy.getProxy();
        }
    }

    @TestConfiguration
    static class Database {
        @Bean
        DataSource dataSource() {
            for (String tenant : List.of("NORTH", "SOUTH")) {
                DATABASE.execute("CREATE SCHEMA " + tenant + "; SET SCHEMA " + tenant + "; " + Shop.RECEIPTS
                        + "; CREATE TABLE charge (id bigint); INSERT INTO charge VALUES (0)");
            }
            POOL.setDataSource(new UnreliableDriver());
            POOL.setMaximumPoolSize(1);
            // The pool restores this schema when a connection returns.
            POOL.setSchema("PUBLIC");
            return POOL;
        }
    }

    static class Invoices {
        @PersistenceContext
        private EntityManager entities;

        @Idempotent(value = "invoice/{#id}", request = "null")
        @Transactional
        public String request(long id, Runnable check) {
            return charge(id, check);
        }

        @Locked(value = "invoice/{#id}", once = "{#id}", receipt = true)
        @Transactional
        public String job(long id, Runnable check) {
            return charge(id, check);
        }

        private String charge(long id, Runnable check) {
            Shop.Charge charge = new Shop.Charge();
            charge.id = id;
            entities.persist(charge);
            check.run();
            return UUID.randomUUID().toString();
        }
    }

    private final long id = IDS.incrementAndGet();

    @Autowired
    private Invoices invoices;

    @Autowired
    private EntityManagerFactory factory;

    @PersistenceContext
    private EntityManager entities;

    @BeforeEach
    void chooseTenant() {
        TENANT.set("NORTH");
    }

    @ParameterizedTest
    @CsvSource({"IDEMPOTENT,false", "IDEMPOTENT,true", "LOCKED,false", "LOCKED,true"})
    void aFailureAndALostReplyAreSettledInTheTenantsSchema(Annotation annotation, boolean isOpenInView) {
        RuntimeException declined = new UnsupportedOperationException("the card was declined");
        assertThatThrownBy(() -> request(isOpenInView, () -> charge(annotation, () -> {
            throw declined;
        }))).isSameAs(declined);
        String first = request(isOpenInView, () -> charge(annotation, () -> LOSES_REPLY.set(true)));
        assertThat(LOSES_REPLY).isFalse();
        assertThat(request(isOpenInView, () -> charge(annotation, () -> {}))).isNotNull().isEqualTo(first);
        assertChargedOnce("NORTH");
    }

    @Test
    void aJobRunsAfterItsRequestHasReadAnEntity() {
        request(true, () -> {
            entities.find(Shop.Charge.class, 0L);
            return invoices.job(id, () -> {});
        });
        assertChargedOnce("NORTH");
    }

    @Test
    void aLookupDetachesNoEntityOfTheCaller() {
        for (int call = 1; call <= 2; call++) {
            request(true, () -> {
                Shop.Charge loaded = entities.find(Shop.Charge.class, 0L);
                Runnable isAttached = () -> assertThat(entities.contains(loaded)).isTrue();
                String result = invoices.request(id, isAttached);
                isAttached.run();
                return result;
            });
        }
        assertChargedOnce("NORTH");
    }

    @Test
    void eachTenantHasItsOwnReceipts() {
        String first = invoices.request(id, () -> {});
        TENANT.set("SOUTH");
        assertThat(invoices.request(id, () -> {})).isNotEqualTo(first);
        assertChargedOnce("NORTH");
        assertChargedOnce("SOUTH");
    }

    private String charge(Annotation annotation, Runnable check) {
        return annotation == Annotation.IDEMPOTENT ? invoices.request(id, check) : invoices.job(id, check);
    }

    /** With open-in-view, the request has the only connection before the call begins. */
    private String request(boolean isOpenInView, Supplier<String> controller) {
        if (!isOpenInView) {
            return controller.get();
        }
        EntityManager ofRequest = factory.createEntityManager();
        TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofRequest));
        try {
            ofRequest.createNativeQuery("SELECT 1").getSingleResult();
            return controller.get();
        } finally {
            TransactionSynchronizationManager.unbindResource(factory);
            EntityManagerFactoryUtils.closeEntityManager(ofRequest);
        }
    }

    private void assertChargedOnce(String tenant) {
        assertThat(DATABASE.queryForList("SELECT id FROM " + tenant + ".charge WHERE id = ?", id)).hasSize(1);
        assertThat(POOL.getHikariPoolMXBean().getActiveConnections()).isZero();
    }
}

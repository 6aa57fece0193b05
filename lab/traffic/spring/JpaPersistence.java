package traffic;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.EclipseLinkJpaVendorAdapter;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import traffic.Stack.Word;

/** Uses JPA, with Hibernate or EclipseLink. */
final class JpaPersistence implements Persistence {
    private final Stack stack;
    private final EntityManagerFactory factory;
    private final EntityManager entities;
    private final JpaTransactionManager manager;

    JpaPersistence(DataSources pools, DataSource source) {
        this.stack = pools.stack();
        LocalContainerEntityManagerFactoryBean builder = new LocalContainerEntityManagerFactoryBean();
        if (!stack.has(Word.NOSOURCE)) {
            builder.setDataSource(source);
        }
        builder.setManagedTypes(PersistenceManagedTypes.of(Entities.type(stack).getName()));
        if (stack.has(Word.ECLIPSELINK)) {
            EclipseLinkJpaVendorAdapter vendor = new EclipseLinkJpaVendorAdapter();
            vendor.getJpaDialect().setLazyDatabaseTransaction(stack.has(Word.DELAYED));
            builder.setJpaVendorAdapter(vendor);
            builder.setJpaPropertyMap(Map.of(
                    "eclipselink.weaving", "false",
                    "eclipselink.logging.level", "SEVERE",
                    "eclipselink.cache.shared.default", "false"));
        } else {
            builder.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            builder.setJpaPropertyMap(HibernateSettings.of(pools, source));
        }
        builder.afterPropertiesSet();
        this.factory = builder.getObject();
        this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        this.manager = stack.has(Word.HOOKS) ? new ManagerWithHooks(factory) : new JpaTransactionManager(factory);
    }

    @Override
    public PlatformTransactionManager manager() {
        return manager;
    }

    @Override
    public void write(String id) {
        entities.persist(Entities.create(stack, id));
        if (!stack.has(Word.BATCH)) {
            entities.flush();
        }
    }

    @Override
    public String home() {
        return (String) entities.createNativeQuery(HOME_QUERY).getSingleResult();
    }

    @Override
    public void inView(Runnable request) {
        try (EntityManager view = factory.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
            try {
                request.run();
            } finally {
                TransactionSynchronizationManager.unbindResource(factory);
            }
        }
    }

    @Override
    public void close() {
        factory.close();
    }

    private static final class ManagerWithHooks extends JpaTransactionManager {
        ManagerWithHooks(EntityManagerFactory factory) {
            super(factory);
            setValidateExistingTransaction(true);
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {
            super.doBegin(transaction, definition);
            Trace.add("log INFO hooks a transaction has begun");
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            super.doCommit(status);
            Trace.add("log INFO hooks a transaction has committed");
        }
    }
}

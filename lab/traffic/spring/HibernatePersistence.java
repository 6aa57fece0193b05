package traffic;

import java.io.IOException;
import java.util.Properties;
import javax.sql.DataSource;
import org.hibernate.FlushMode;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Uses Hibernate's own API and transaction manager. */
final class HibernatePersistence implements Persistence {
    private final Stack stack;
    private final SessionFactory sessions;
    private final PlatformTransactionManager manager;

    HibernatePersistence(DataSources pools, DataSource source) throws IOException {
        this.stack = pools.stack();
        Properties settings = new Properties();
        settings.putAll(HibernateSettings.of(pools, source));
        this.sessions = Platform.sessionFactory(source, Entities.type(stack), settings);
        this.manager = Platform.manager(sessions);
    }

    @Override
    public PlatformTransactionManager manager() {
        return manager;
    }

    @Override
    public void write(String id) {
        sessions.getCurrentSession().persist(Entities.create(stack, id));
        sessions.getCurrentSession().flush();
    }

    @Override
    public String home() {
        return sessions.getCurrentSession()
                .createNativeQuery(HOME_QUERY, String.class)
                .getSingleResult();
    }

    @Override
    public void inView(Runnable request) {
        try (Session view = sessions.openSession()) {
            view.setHibernateFlushMode(FlushMode.MANUAL);
            TransactionSynchronizationManager.bindResource(sessions, Platform.holder(view));
            try {
                request.run();
            } finally {
                TransactionSynchronizationManager.unbindResource(sessions);
            }
        }
    }

    @Override
    public void close() {
        sessions.close();
    }
}

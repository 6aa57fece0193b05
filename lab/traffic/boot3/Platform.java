package traffic;

import java.io.IOException;
import java.util.Optional;
import java.util.Properties;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.springframework.orm.hibernate5.HibernateTransactionManager;
import org.springframework.orm.hibernate5.LocalSessionFactoryBean;
import org.springframework.orm.hibernate5.SessionHolder;
import org.springframework.transaction.PlatformTransactionManager;

/** The classes whose names are particular to Spring Boot 3, with Hibernate 6. */
final class Platform {
    private Platform() {}

    /** Returns a TenantSchemaMapper, where there is one. */
    static Optional<Object> schemaMapper(Database database) {
        return Optional.empty();
    }

    static SessionFactory sessionFactory(DataSource source, Class<?> entity, Properties settings) throws IOException {
        LocalSessionFactoryBean builder = new LocalSessionFactoryBean();
        builder.setDataSource(source);
        builder.setAnnotatedClasses(entity);
        builder.setHibernateProperties(settings);
        builder.afterPropertiesSet();
        return builder.getObject();
    }

    static PlatformTransactionManager manager(SessionFactory sessions) {
        return new HibernateTransactionManager(sessions);
    }

    static Object holder(Session session) {
        return new SessionHolder(session);
    }
}

package traffic;

import com.zaxxer.hikari.HikariDataSource;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.env.MapPropertySource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.util.function.ThrowingSupplier;
import traffic.Stack.Word;

/** The Spring context of one stack on one database. Its locks are in memory, so all traffic belongs to receipts and fences. */
final class Application implements AutoCloseable {
    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true)
    @EnableAspectJAutoProxy(proxyTargetClass = true)
    static class Transactions {}

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true, order = 5)
    @EnableAspectJAutoProxy(proxyTargetClass = true)
    static class OrderedTransactions {}

    private final Stack stack;
    private final Recorder recorder = new Recorder();
    private final HikariDataSource main;
    private final HikariDataSource north;
    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

    Application(Stack stack, Database database) throws ClassNotFoundException {
        this.stack = stack;
        boolean autoCommit = !stack.has(Word.MANUAL, Word.DELAYED);
        this.main = database.pool(Tenant.DEFAULT, autoCommit);
        this.north = database.pool(Tenant.NORTH, autoCommit);
        DataSources pools = new DataSources(
                stack, database, recorder.over(Tenant.DEFAULT, main), recorder.over(Tenant.NORTH, north));

        Map<String, Object> properties = Map.of("claviger.url", "local:", "claviger.fence", stack.has(Word.FENCE));
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("stack", properties));
        context.register(stack.has(Word.ORDERED) ? OrderedTransactions.class : Transactions.class, Jobs.class);
        for (String name : ImportCandidates.load(AutoConfiguration.class, null)) {
            if (name.startsWith("io.claviger.")) {
                context.register(Class.forName(name));
            }
        }
        if (stack.has(Word.LATE)) {
            context.register(Tenant.Late.class);
        }
        // A lazy bean adds nothing to the trace of the start, which builds without its annotation have too.
        context.registerBean(Requests.class, bean -> bean.setLazyInit(true));
        context.registerBean("dataSource", DataSource.class, pools::primary, bean -> bean.setPrimary(true));
        context.registerBean("second", DataSource.class, pools::north);
        context.registerBean(
                Persistence.class, ThrowingSupplier.of(() -> Persistence.of(pools, context.getBean(DataSource.class))));
        context.registerBean(
                "transactionManager",
                PlatformTransactionManager.class,
                () -> persistence().manager());
    }

    void start() {
        context.refresh();
    }

    Stack stack() {
        return stack;
    }

    Recorder recorder() {
        return recorder;
    }

    Object bean(Class<?> type) {
        return context.getBean(type);
    }

    Persistence persistence() {
        return context.getBean(Persistence.class);
    }

    /** Returns another DataSource with a transaction manager of its own. */
    Persistence second() {
        return new JdbcPersistence(context.getBean("second", DataSource.class));
    }

    @Override
    public void close() {
        context.close();
        north.close();
        main.close();
    }
}

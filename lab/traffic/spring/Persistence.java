package traffic;

import javax.sql.DataSource;
import org.springframework.transaction.PlatformTransactionManager;
import traffic.Stack.Word;

/** The library through which an application reads and writes. */
interface Persistence extends AutoCloseable {
    String HOME_QUERY = "SELECT name FROM home";

    static Persistence of(DataSources pools, DataSource primary) throws Exception {
        Stack stack = pools.stack();
        if (stack.has(Word.JDBC)) {
            return new JdbcPersistence(primary);
        } else if (stack.has(Word.MYBATIS)) {
            return new MyBatisPersistence(stack, primary);
        } else if (stack.has(Word.HIBERNATE)) {
            return new HibernatePersistence(pools, primary);
        }
        return new JpaPersistence(pools, primary);
    }

    PlatformTransactionManager manager();

    /** Inserts a row into the table {@code journal}. */
    void write(String id);

    /** Returns the tenant in whose schema a query runs now. */
    String home();

    /** Runs the code of a web request, with open-in-view if the library has that. */
    default void inView(Runnable request) {
        request.run();
    }

    @Override
    default void close() {}
}
